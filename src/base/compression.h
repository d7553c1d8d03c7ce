// Compression with zstd, alone or as the difference from bytes that both sides have.
//
// Any thread may call these functions. Another version of the library can make other bytes of the same input, so
// compare and hash what was compressed, never the result.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace cc {

// One frame, made quickly, with the size of `bytes` and without a checksum. What `bytes` shares with `dictionary` costs
// almost nothing, also if both have megabytes. Throws std::bad_alloc as a string does.
[[nodiscard]] std::string zstd_compress(std::string_view bytes, std::string_view dictionary = {});

// Nothing if `frame` is not exactly one frame that tells its size, or if that size exceeds `max_bytes`.
// A corrupt frame or another prefix can give wrong bytes without an error: check the result against a checksum.
[[nodiscard]] std::optional<std::string> zstd_decompress(std::string_view frame, std::size_t max_bytes,
                                                         std::string_view dictionary = {});

}  // namespace cc
