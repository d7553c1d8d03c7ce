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
  // Pads or truncates `row` to the header's length, and applies escape_for_terminal() to each cell.
  void add_row(std::vector<std::string> row);
  // Returns aligned columns separated by two spaces, without trailing whitespace.
  std::string render() const;
  // Tries to fit the table into `max_width` terminal cells. Drops empty columns, then as many of `optional_columns` as
  // needed, in the given order, and finally truncates the last column.
  std::string render(std::size_t max_width, const std::vector<std::string_view>& optional_columns) const;
  std::size_t row_count() const { return rows_.size(); }

 private:
  std::vector<std::size_t> column_widths() const;
  void remove_column(std::size_t column);
  std::vector<std::string> header_;
  std::vector<std::vector<std::string>> rows_;
};

// Returns the number of terminal cells that the UTF-8 text occupies.
std::size_t display_width(std::string_view text);

// Escapes untrusted text for one line of a terminal: control characters, line ends, bidirectional marks and invalid
// UTF-8 become \x1b, \n, \u202e.
std::string escape_for_terminal(std::string_view text);
// Like escape_for_terminal(), but preserves line breaks (\n, \r\n) and tabs.
std::string escape_lines_for_terminal(std::string_view text);
// Like escape_lines_for_terminal(), but uses JSON's \uNNNN escapes, so the output parses to the same value.
std::string escape_json_for_terminal(std::string_view json);

}  // namespace cc
