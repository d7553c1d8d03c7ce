#include "base/text/text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstring>
#include <numeric>
#include <optional>

#include <fmt/format.h>

#include "base/text/errors.h"
#include "base/text/utf8.h"

namespace cc {
namespace {

using std::chrono::milliseconds;

struct Unit {
  std::string_view suffix;
  std::uint64_t factor;
};

constexpr std::array<Unit, 5> kDurationUnits = {
    {{"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}}};

constexpr std::array<Unit, 7> kSizeUnits = {{{"KiB", 1u << 10},
                                             {"MiB", 1u << 20},
                                             {"GiB", 1u << 30},
                                             {"KB", 1000},
                                             {"MB", 1'000'000},
                                             {"GB", 1'000'000'000},
                                             {"B", 1}}};

constexpr std::uint64_t kMaxSizeBytes = 1ull << 62;
constexpr std::uint64_t kMaxDurationMs = 36'500ull * 24 * 3600 * 1000;  // 100 years in milliseconds

// The number at the start of `text`, and the rest.
std::optional<std::pair<std::uint64_t, std::string_view>> parse_leading_number(std::string_view text) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || end == text.data()) return std::nullopt;
  return std::pair(value, text.substr(static_cast<std::size_t>(end - text.data())));
}

bool is_unreserved(unsigned char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' ||
         c == '_' || c == '~';
}

int hex_value(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

}  // namespace

Result<milliseconds> parse_duration(std::string_view text) {
  const auto parsed = parse_leading_number(text);
  if (parsed) {
    for (const Unit& unit : kDurationUnits) {
      if (parsed->second != unit.suffix) continue;
      if (parsed->first > kMaxDurationMs / unit.factor) {
        return fail(errors::DurationOverHundredYears{.text = text});
      }
      return milliseconds(static_cast<std::int64_t>(parsed->first * unit.factor));
    }
  }
  return fail(errors::NotADuration{.text = text});
}

std::string format_duration(milliseconds duration) {
  const auto count = duration.count();
  if (count == 0) return "0s";
  for (auto unit = kDurationUnits.rbegin(); unit != kDurationUnits.rend(); ++unit) {
    const auto factor = static_cast<std::int64_t>(unit->factor);
    if (count % factor == 0) return fmt::format("{}{}", count / factor, unit->suffix);
  }
  return fmt::format("{}ms", count);
}

Result<std::uint64_t> parse_byte_size(std::string_view text) {
  const auto parsed = parse_leading_number(text);
  if (parsed) {
    if (parsed->second.empty()) return parsed->first;
    for (const Unit& unit : kSizeUnits) {
      if (parsed->second == unit.suffix && parsed->first <= kMaxSizeBytes / unit.factor)
        return parsed->first * unit.factor;
    }
  }
  return fail(errors::NotASize{.text = text});
}

std::string format_byte_size(std::uint64_t bytes) {
  constexpr std::array<std::string_view, 4> kUnits = {"KiB", "MiB", "GiB", "TiB"};
  if (bytes < 1024) return fmt::format("{} B", bytes);
  double value = static_cast<double>(bytes) / 1024;
  std::size_t unit = 0;
  while (value >= 1024 && unit + 1 < kUnits.size()) {
    value /= 1024;
    ++unit;
  }
  return value == static_cast<double>(static_cast<std::uint64_t>(value))
             ? fmt::format("{:.0f} {}", value, kUnits.at(unit))
             : fmt::format("{:.1f} {}", value, kUnits.at(unit));
}

std::string format_timestamp(Timestamp time) {
  const auto days = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(days);
  const std::chrono::hh_mm_ss clock(time - days);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), clock.hours().count(),
                     clock.minutes().count(), clock.seconds().count(), clock.subseconds().count());
}

Result<Timestamp> parse_timestamp(std::string_view text) {
  const auto invalid_time_error = [&] { return fail(errors::NotATime{.text = text}); };
  const auto digits = [&](std::size_t offset, std::size_t count) -> int {
    if (offset + count > text.size()) return -1;
    int value = 0;
    for (const char c : text.substr(offset, count)) {
      if (c < '0' || c > '9') return -1;
      value = value * 10 + (c - '0');
    }
    return value;
  };
  const int year = digits(0, 4), month = digits(5, 2), day = digits(8, 2);
  if (year < 0 || month < 0 || day < 0 || text[4] != '-' || text[7] != '-') return invalid_time_error();
  const std::chrono::year_month_day date{std::chrono::year(year), std::chrono::month(static_cast<unsigned>(month)),
                                         std::chrono::day(static_cast<unsigned>(day))};
  if (!date.ok()) return invalid_time_error();
  const Timestamp midnight = std::chrono::sys_days(date);
  if (text.size() == 10) return midnight;
  const int hour = digits(11, 2), minute = digits(14, 2), second = digits(17, 2);
  if (hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 60) return invalid_time_error();
  if (text[10] != 'T' || text[13] != ':' || text[16] != ':' || text.back() != 'Z') return invalid_time_error();
  int fraction = 0;
  if (text.size() > 20) {
    if (text[19] != '.') return invalid_time_error();
    const std::size_t count = text.size() - 21;
    if (count == 0 || count > 9 || digits(20, count) < 0) return invalid_time_error();
    fraction = digits(20, std::min<std::size_t>(count, 3));
    for (std::size_t i = count; i < 3; ++i)
      fraction *= 10;
  }
  return midnight + std::chrono::hours(hour) + std::chrono::minutes(minute) + std::chrono::seconds(second) +
         milliseconds(fraction);
}

std::unexpected<Error> invalid_uint_error(std::string_view text, const MessageArg& field_name) {
  return fail(errors::NotAWholeNumber{.what = field_name, .text = text});
}

Result<std::uint64_t> parse_uint(std::string_view text, std::string_view field_name) {
  const auto parsed = parse_leading_number(text);
  if (!parsed || !parsed->second.empty()) {
    return invalid_uint_error(text, field_name);
  }
  return parsed->first;
}

std::size_t find_invalid_utf8(std::string_view text) noexcept {
  constexpr std::uint64_t kNotAscii = 0x8080808080808080;
  for (std::size_t i = 0; i < text.size();) {
    std::uint64_t block = kNotAscii;
    if (i + sizeof block <= text.size()) std::memcpy(&block, text.data() + i, sizeof block);
    if ((block & kNotAscii) == 0) {
      i += sizeof block;
      continue;
    }
    const std::size_t size = decode_first_utf8_char(text.substr(i)).byte_length;
    if (size == 0) return i;
    i += size;
  }
  return std::string_view::npos;
}

std::string escape_unprintable(std::string_view text, std::size_t max_bytes, std::string_view extra_escapes) {
  std::string out;
  out.reserve(std::min(text.size(), max_bytes));
  for (std::size_t i = 0; i < text.size();) {
    const std::size_t before = out.size();
    const Utf8Char first = decode_first_utf8_char(text.substr(i));
    const std::string_view character = text.substr(i, first.bytes_to_advance());
    if (first.byte_length == 0 || is_control_char(first.code_point)) {
      for (const char c : character)
        out += fmt::format("\\x{:02X}", static_cast<unsigned char>(c));
    } else {
      if (first.byte_length == 1 && extra_escapes.contains(character.front())) out += '\\';
      out += character;
    }
    if (out.size() > max_bytes) {
      out.resize(before);
      return out += "…";
    }
    i += character.size();
  }
  return out;
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  std::size_t from = 0;
  for (;;) {
    const std::size_t to = text.find(separator, from);
    if (to == std::string_view::npos) {
      parts.push_back(text.substr(from));
      return parts;
    }
    parts.push_back(text.substr(from, to - from));
    from = to + 1;
  }
}

std::string_view trim(std::string_view text) noexcept {
  constexpr std::string_view kWhitespace = " \t\r\n";
  const std::size_t first = text.find_first_not_of(kWhitespace);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(kWhitespace) - first + 1);
}

std::string percent_encode(std::string_view text, bool keep_slash) {
  constexpr std::string_view kHex = "0123456789ABCDEF";
  std::string out;
  out.reserve(text.size());
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (is_unreserved(byte) || (keep_slash && c == '/')) {
      out.push_back(c);
    } else {
      out.append({'%', kHex[byte >> 4], kHex[byte & 15]});
    }
  }
  return out;
}

Result<std::string> percent_decode(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      out.push_back(text[i]);
      continue;
    }
    const bool complete = text.size() - i > 2;
    const int high = complete ? hex_value(text[i + 1]) : -1;
    const int low = complete ? hex_value(text[i + 2]) : -1;
    if (high < 0 || low < 0) {
      return fail(errors::BadPercentEncoding{});
    }
    out.push_back(static_cast<char>(high * 16 + low));
    i += 2;
  }
  return out;
}

std::string_view find_closest_match(std::string_view word, const std::vector<std::string_view>& candidates) {
  std::string_view best;
  std::size_t best_distance = std::max<std::size_t>(2, word.size() / 3) + 1;
  for (const std::string_view candidate : candidates) {
    // Levenshtein distance, row by row.
    std::vector<std::size_t> row(candidate.size() + 1);
    std::iota(row.begin(), row.end(), 0u);
    for (std::size_t i = 0; i < word.size(); ++i) {
      std::size_t diagonal = row[0];
      row[0] = i + 1;
      for (std::size_t j = 0; j < candidate.size(); ++j) {
        const std::size_t above = row[j + 1];
        row[j + 1] = std::min({above + 1, row[j] + 1, diagonal + (word[i] == candidate[j] ? 0u : 1u)});
        diagonal = above;
      }
    }
    if (row.back() < best_distance) {
      best_distance = row.back();
      best = candidate;
    }
  }
  return best;
}

}  // namespace cc
