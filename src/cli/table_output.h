// Formats tables and times for a terminal. For other output, tables have all columns, and times are in UTC.
#pragma once

#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/text/table.h"

namespace cc::cli {

std::size_t terminal_width();  // columns of standard output

std::string render_table(const TextTable& table);

// Formats a time of the API, "2026-01-02T03:04:05.678Z". On a terminal it is local time with its offset:
// "2026-01-02 04:04:05+01:00" in Berlin. Options accept both forms.
std::string format_display_time(const std::string& utc_time);

std::string format_display_time(Timestamp time);

// Formats a table cell. false, nullopt and the epoch yield an empty cell.
inline std::string to_cell(std::string_view text) {
  return std::string(text);
}
std::string to_cell(Timestamp time);
std::string bool_to_cell(bool flag);
template <std::integral Number>
std::string to_cell(Number number) {
  if constexpr (std::same_as<Number, bool>) {
    return bool_to_cell(number);
  } else {
    return std::to_string(number);
  }
}
template <class T>
std::string to_cell(const std::optional<T>& value) {
  return value ? to_cell(*value) : std::string();
}
inline std::string to_cell_if_nonzero(std::uint64_t number) {
  return number == 0 ? std::string() : to_cell(number);
}

template <class... Values>
std::vector<std::string> make_row(const Values&... values) {
  return {to_cell(values)...};
}

}  // namespace cc::cli
