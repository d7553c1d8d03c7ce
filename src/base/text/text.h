// Parsing and formatting: durations, sizes, times, UTF-8.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace cc {

// "250ms", "30s", "5m", "24h", "7d". The unit is required.
Result<std::chrono::milliseconds> parse_duration(std::string_view text);
std::string format_duration(std::chrono::milliseconds duration);

// "512", "64KiB", "1MiB", "2GiB" (also KB, MB, GB as powers of ten), in bytes.
Result<std::uint64_t> parse_size(std::string_view text);
std::string format_size(std::uint64_t bytes);

// RFC 3339 in UTC with milliseconds: "2026-01-02T03:04:05.678Z".
std::string format_timestamp(Timestamp time);
Result<Timestamp> parse_timestamp(std::string_view text);

// A decimal number without other characters. `field_name` names it in the error.
Result<std::uint64_t> parse_uint(std::string_view text, std::string_view field_name);
// The error of parse_uint().
std::unexpected<Error> invalid_uint_error(std::string_view text, const ErrorValue& field_name);
// The same as above, where `field_name` is a phrase of the catalog rather than a name.
template <std::convertible_to<LocalizedMessage> FieldName>
Result<std::uint64_t> parse_uint(std::string_view text, const FieldName& field_name) {
  if (const auto number = parse_uint(text, "")) return *number;
  return invalid_uint_error(text, field_name);
}

// Some editors write it at the beginning of UTF-8 files.
constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

// Offset of the first byte that is not valid UTF-8, or npos.
std::size_t find_invalid_utf8(std::string_view text) noexcept;

// Escapes untrusted text for logs, messages and terminals: control characters and invalid UTF-8 become \xNN, characters
// in `extra_escapes` get a backslash. Text longer than `max_bytes` bytes is cut at a character boundary and ends in
// "…".
std::string escape_unprintable(std::string_view text, std::size_t max_bytes = std::string_view::npos,
                               std::string_view extra_escapes = {});

// For ASCII; other characters are returned unchanged.
constexpr char to_ascii_lower(char c) noexcept {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c + ('a' - 'A')) : c;
}
constexpr bool equals_ignore_case(std::string_view a, std::string_view b) noexcept {
  if (a.size() != b.size()) return false;
  for (std::size_t i = 0; i < a.size(); ++i) {
    if (to_ascii_lower(a[i]) != to_ascii_lower(b[i])) return false;
  }
  return true;
}

std::vector<std::string_view> split(std::string_view text, char separator);
std::string_view trim(std::string_view text) noexcept;

// Encodes all bytes except RFC 3986 "unreserved" as %XX; keeps '/' when `keep_slash`.
std::string percent_encode(std::string_view text, bool keep_slash = false);
Result<std::string> percent_decode(std::string_view text);

// The candidate with the smallest edit distance, or "" if none is similar: for "did you mean".
std::string_view find_closest_match(std::string_view word, const std::vector<std::string_view>& candidates);

}  // namespace cc
