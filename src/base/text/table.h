// Tables for the terminal, and escaping of untrusted text. Column widths count terminal cells: Chinese characters take
// two.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace cc {

class TextTable {
 public:
  explicit TextTable(std::vector<std::string> header);
  void add_row(std::vector<std::string> row);  // as many cells as the header; escaped by escape_for_terminal()
  std::string render() const;                  // aligned columns, two spaces between, no trailing blanks
  // Fits the table into `max_width` terminal cells. Removes empty columns, then the columns in `optional_columns`, in
  // that order, and finally shortens the last column.
  std::string render(std::size_t max_width, const std::vector<std::string_view>& optional_columns) const;
  std::size_t row_count() const { return rows_.size(); }

 private:
  std::vector<std::size_t> column_widths() const;
  void remove_column(std::size_t column);
  std::vector<std::string> header_;
  std::vector<std::vector<std::string>> rows_;
};

// The number of terminal cells that the UTF-8 text takes.
std::size_t display_width(std::string_view text);

// Escapes untrusted text for one line of a terminal: control characters, line ends, bidirectional marks and invalid
// UTF-8 become \x1b, \n, \u202e.
std::string escape_for_terminal(std::string_view text);
// The same for text with several lines: keeps line ends (\n, \r\n) and tabs.
std::string escape_lines_for_terminal(std::string_view text);
// The same for JSON, with JSON's own escapes, so that its value does not change.
std::string escape_json_for_terminal(std::string_view json);

}  // namespace cc
