// The content coding `dcz` of RFC 9842: a body as its difference from bytes that the client has, the dictionary.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace cc::http {

inline constexpr std::string_view kDczEncoding = "dcz";
inline constexpr std::string_view kAvailableDictionaryHeader = "Available-Dictionary",
                                  kDictionaryIdHeader = "Dictionary-ID";

// The value of Available-Dictionary for these bytes.
std::string format_available_dictionary(std::string_view dictionary);
// The SHA-256 in such a value, as 32 bytes. Nothing if the value is malformed.
std::optional<std::string> parse_available_dictionary(std::string_view value);

std::string encode_dcz(std::string_view bytes, std::string_view dictionary);
// Nothing if the body is malformed, was made with another dictionary, or has more than `max_bytes`. A corrupt body can
// also give wrong bytes: check them against a checksum.
std::optional<std::string> decode_dcz(std::string_view body, std::string_view dictionary, std::size_t max_bytes);

}  // namespace cc::http
