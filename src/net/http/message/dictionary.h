// The `dcz` content coding (RFC 9842), which sends a body as a zstd delta against a dictionary that the client has.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace cc::http {

inline constexpr std::string_view kDictionaryZstdEncoding = "dcz";
inline constexpr std::string_view kAvailableDictionaryHeader = "Available-Dictionary",
                                  kDictionaryIdHeader = "Dictionary-ID";

// Returns the Available-Dictionary header value that identifies `dictionary`.
std::string format_available_dictionary_header(std::string_view dictionary);
// Returns the 32-byte SHA-256 in an Available-Dictionary header value, or nullopt if it is malformed.
std::optional<std::string> parse_available_dictionary_header(std::string_view value);

std::string compress_with_dictionary(std::string_view bytes, std::string_view dictionary);
// Returns nullopt if `body` is malformed, uses another dictionary, or decodes to more than `max_bytes`. A corrupt body
// can also silently produce wrong bytes, so verify the result against a checksum.
std::optional<std::string> decompress_with_dictionary(std::string_view body, std::string_view dictionary,
                                                      std::size_t max_bytes);

}  // namespace cc::http
