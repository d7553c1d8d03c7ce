#include "base/text/table.h"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include <fmt/format.h>

#include "base/text/utf8.h"

namespace cc {
namespace {

// East Asian wide and full-width characters, and emoji (from Unicode's EastAsianWidth).
bool is_wide(char32_t c) {
  constexpr std::array<std::pair<char32_t, char32_t>, 12> kWide = {{{0x1100, 0x115F},
                                                                    {0x2E80, 0x303E},
                                                                    {0x3041, 0x33FF},
                                                                    {0x3400, 0x4DBF},
                                                                    {0x4E00, 0x9FFF},
                                                                    {0xA000, 0xA4CF},
                                                                    {0xAC00, 0xD7A3},
                                                                    {0xF900, 0xFAFF},
                                                                    {0xFE30, 0xFE6F},
                                                                    {0xFF00, 0xFF60},
                                                                    {0x1F300, 0x1FAFF},
                                                                    {0x20000, 0x3FFFD}}};
  return std::ranges::any_of(kWide, [c](const auto& range) { return c >= range.first && c <= range.second; });
}

enum class EscapeMode { single_line, multiline, json };

// Control characters, and invisible characters that change how text is displayed.
bool needs_escaping(char32_t c) {
  return is_control_char(c) || c == 0x200E || c == 0x200F || (c >= 0x2028 && c <= 0x202E) ||
         (c >= 0x2066 && c <= 0x2069);
}

std::string escape_code_point(char32_t c, EscapeMode mode) {
  if (mode != EscapeMode::json && c == '\n') return "\\n";
  if (mode != EscapeMode::json && c == '\r') return "\\r";
  if (mode != EscapeMode::json && c == '\t') return "\\t";
  return mode != EscapeMode::json && c < 0x100 ? fmt::format("\\x{:02x}", static_cast<unsigned>(c))
                                               : fmt::format("\\u{:04x}", static_cast<unsigned>(c));
}

std::string escape_invisible(std::string_view text, EscapeMode mode) {
  std::string out;
  while (!text.empty()) {
    const Utf8Char first = decode_first_utf8_char(text);
    const char32_t c = first.code_point;
    const std::string_view character = text.substr(0, first.bytes_to_advance());
    text.remove_prefix(first.bytes_to_advance());
    const bool line_end = c == '\n' || c == '\t' || (c == '\r' && text.starts_with('\n'));
    if (first.byte_length == 0) {
      out += escape_code_point(static_cast<unsigned char>(character.front()), mode);
    } else if (needs_escaping(c) && !(mode != EscapeMode::single_line && line_end)) {
      out += escape_code_point(c, mode);
    } else {
      out += character;
    }
  }
  return out;
}

// Cuts the text to `width` and appends "…".
std::string truncate_to_width(std::string text, std::size_t width) {
  if (display_width(text) <= width) return text;
  std::size_t end = 0;
  while (end < text.size()) {
    const std::size_t next = end + decode_first_utf8_char(std::string_view(text).substr(end)).bytes_to_advance();
    if (display_width(std::string_view(text).substr(0, next)) + 1 > width) break;
    end = next;
  }
  return text.substr(0, end) + "…";
}

}  // namespace

std::string escape_for_terminal(std::string_view text) {
  return escape_invisible(text, EscapeMode::single_line);
}

std::string escape_lines_for_terminal(std::string_view text) {
  return escape_invisible(text, EscapeMode::multiline);
}

std::string escape_json_for_terminal(std::string_view json) {
  return escape_invisible(json, EscapeMode::json);
}

std::size_t display_width(std::string_view text) {
  std::size_t width = 0;
  while (!text.empty()) {
    const Utf8Char first = decode_first_utf8_char(text);
    const char32_t c = first.code_point;
    text.remove_prefix(first.bytes_to_advance());
    const bool combining = (c >= 0x300 && c <= 0x36F) || c == 0x200B || c == 0xFEFF;
    if (!combining) width += is_wide(c) ? 2 : 1;
  }
  return width;
}

TextTable::TextTable(std::vector<std::string> header) : header_(std::move(header)) {}

void TextTable::add_row(std::vector<std::string> row) {
  row.resize(header_.size());
  for (std::string& cell : row)
    cell = escape_for_terminal(cell);
  rows_.push_back(std::move(row));
}

std::vector<std::size_t> TextTable::column_widths() const {
  std::vector<std::size_t> widths(header_.size());
  const auto measure = [&](const std::vector<std::string>& row) {
    for (std::size_t i = 0; i < row.size(); ++i)
      widths[i] = std::max(widths[i], display_width(row[i]));
  };
  measure(header_);
  std::ranges::for_each(rows_, measure);
  return widths;
}

void TextTable::remove_column(std::size_t column) {
  const auto erase = [&](std::vector<std::string>& row) {
    row.erase(row.begin() + static_cast<std::ptrdiff_t>(column));
  };
  erase(header_);
  std::ranges::for_each(rows_, erase);
}

std::string TextTable::render(std::size_t max_width, const std::vector<std::string_view>& optional_columns) const {
  constexpr std::size_t kMinLastColumnWidth = 20;
  TextTable fitted = *this;
  for (std::size_t i = header_.size(); i-- > 1 && !rows_.empty();)
    if (std::ranges::all_of(rows_, [i](const auto& row) { return row[i].empty(); })) fitted.remove_column(i);
  // The width of all columns except the last, with separators.
  const auto leading_width = [&] {
    const std::vector<std::size_t> widths = fitted.column_widths();
    return std::accumulate(widths.begin(), widths.end() - 1, 2 * (widths.size() - 1));
  };
  for (const std::string_view title : optional_columns) {
    if (leading_width() + std::min(fitted.column_widths().back(), kMinLastColumnWidth) <= max_width) break;
    const auto found = std::ranges::find(fitted.header_, title);
    if (found != fitted.header_.end()) fitted.remove_column(static_cast<std::size_t>(found - fitted.header_.begin()));
  }
  const std::size_t used = leading_width();
  const std::size_t available = std::max(used < max_width ? max_width - used : 0, display_width(fitted.header_.back()));
  if (available >= std::min(fitted.column_widths().back(), kMinLastColumnWidth)) {
    for (auto& row : fitted.rows_)
      row.back() = truncate_to_width(std::move(row.back()), available);
  }
  return fitted.render();
}

std::string TextTable::render() const {
  const std::vector<std::size_t> widths = this->column_widths();
  std::string out;
  const auto print = [&](const std::vector<std::string>& row) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) {
      line += row[i];
      line.append(widths[i] - display_width(row[i]) + 2, ' ');
    }
    line.erase(line.find_last_not_of(' ') + 1);
    out += line + '\n';
  };
  print(header_);
  std::ranges::for_each(rows_, print);
  return out;
}

}  // namespace cc
