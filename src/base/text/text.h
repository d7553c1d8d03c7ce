// String utilities, and parsing and formatting of durations, sizes and timestamps. The parsers fail with
// invalid_argument on malformed input.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace cc {

// Parses a duration of up to 100 years, such as "250ms", "30s", "5m", "24h" or "7d". The unit is required.
Result<std::chrono::milliseconds> parse_duration(std::string_view text);
std::string format_duration(std::chrono::milliseconds duration);  // Uses the largest unit that is exact.

// Parses a size such as "512", "64KiB", "1MiB" or "2GiB" into bytes. KB, MB and GB are powers of ten.
Result<std::uint64_t> parse_byte_size(std::string_view text);
std::string format_byte_size(std::uint64_t bytes);  // Rounds for display, as in "1.5 MiB". Not for parse_byte_size().

// Formats as RFC 3339 in UTC with milliseconds: "2026-01-02T03:04:05.678Z".
std::string format_timestamp(Timestamp time);
// Parses an RFC 3339 time that ends in "Z", or a bare date, which means midnight UTC.
Result<Timestamp> parse_timestamp(std::string_view text);

// Parses a string that consists only of decimal digits. `field_name` identifies the input in the error message.
Result<std::uint64_t> parse_uint(std::string_view text, std::string_view field_name);
// Returns the error with which parse_uint() rejects `text`.
std::unexpected<Error> invalid_uint_error(std::string_view text, const MessageArg& field_name);
// This overload takes a translatable phrase from the error catalog as `field_name`.
template <std::convertible_to<LocalizedMessage> FieldName>
Result<std::uint64_t> parse_uint(std::string_view text, const FieldName& field_name) {
  if (const auto number = parse_uint(text, "")) return *number;
  return invalid_uint_error(text, field_name);
}

// Some editors put this at the start of UTF-8 files.
constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

// Returns the offset of the first byte that is not valid UTF-8, or npos.
std::size_t find_invalid_utf8(std::string_view text) noexcept;

// Escapes untrusted text for logs, messages and terminals. Control characters and invalid UTF-8 become \xNN, and
// characters in `extra_escapes` get a backslash. Output beyond `max_bytes` is replaced by "…", at a character boundary.
std::string escape_unprintable(std::string_view text, std::size_t max_bytes = std::string_view::npos,
                               std::string_view extra_escapes = {});

// These two fold the case of ASCII letters only.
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

// Returns views into `text`, including empty parts, so the result always has at least one element.
std::vector<std::string_view> split(std::string_view text, char separator);
std::string_view trim(std::string_view text) noexcept;  // Strips spaces, tabs, CR and LF from both ends.

// Encodes all bytes except RFC 3986 "unreserved" as %XX; keeps '/' when `keep_slash`.
std::string percent_encode(std::string_view text, bool keep_slash = false);
Result<std::string> percent_decode(std::string_view text);  // Does not turn '+' into a space.

// Returns the candidate with the smallest Levenshtein distance, or "" if none is close. Used for "did you mean" hints.
std::string_view find_closest_match(std::string_view word, const std::vector<std::string_view>& candidates);

}  // namespace cc
