// zstd compression, optionally as a delta against a dictionary that both sides have. Thread-safe.
//
// The output can differ between zstd versions, so always compare or hash the uncompressed bytes.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace cc {

// Compresses `bytes` at a fast level into one frame, which records the uncompressed size but no checksum. Data that
// also occurs in `dictionary` takes almost no space, even if both are megabytes long. Throws only std::bad_alloc.
[[nodiscard]] std::string zstd_compress(std::string_view bytes, std::string_view dictionary = {});

// Returns nullopt unless `frame` is exactly one decodable frame that declares a size of at most `max_bytes`. A corrupt
// frame or the wrong dictionary can silently produce wrong bytes, so verify the result against a checksum.
[[nodiscard]] std::optional<std::string> zstd_decompress(std::string_view frame, std::size_t max_bytes,
                                                         std::string_view dictionary = {});

}  // namespace cc
