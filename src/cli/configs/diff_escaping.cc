#include "cli/configs/diff_escaping.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "base/text/unicode.h"
#include "base/text/utf8.h"
#include "cli/i18n.h"

namespace cc::cli {
namespace {

struct DiffDisplayLine {
  std::string_view text;          // with '+' or '-', without newline
  std::string escaped_text = {};  // text with escapes; empty: same as `text`
};

bool is_invisible(char32_t c) {
  return is_control_char(c) || c == 0xAD || (c >= 0x200B && c <= 0x200F) || (c >= 0x2028 && c <= 0x202E) ||
         (c >= 0x2060 && c <= 0x206F) || (c >= 0xFE00 && c <= 0xFE0F) || c == 0xFEFF;
}

bool is_space(char32_t c) {
  return c == ' ' || c == '\t' || c == 0xA0 || c == 0x1680 || (c >= 0x2000 && c <= 0x200A) || c == 0x202F ||
         c == 0x205F || c == 0x3000;
}

// Returns the same text for lines that look the same.
std::string visual_form(std::string_view line) {
  std::string form;
  for (std::string_view rest = line; !rest.empty();) {
    const Utf8Char first = decode_first_utf8_char(rest);
    if (is_space(first.code_point)) {
      if (!form.ends_with(' ')) form += ' ';
    } else if (first.byte_length == 0 || !is_invisible(first.code_point)) {
      form += rest.substr(0, first.bytes_to_advance());
    }
    rest.remove_prefix(first.bytes_to_advance());
  }
  form.erase(form.find_last_not_of(' ') + 1);
  return to_nfc(form);
}

// Escapes all characters except visible ASCII.
std::string escape_non_printable(std::string_view text) {
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const Utf8Char first = decode_first_utf8_char(rest);
    if (first.byte_length == 0) {
      out += fmt::format("\\x{:02x}", static_cast<unsigned char>(rest.front()));
    } else if (first.code_point == '\r' || first.code_point == '\t') {
      out += first.code_point == '\r' ? "\\r" : "\\t";
    } else if (first.code_point <= ' ' || first.code_point == 0x7F) {
      out += fmt::format("\\x{:02x}", static_cast<unsigned>(first.code_point));
    } else if (first.code_point > 0x7F) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(first.code_point));
    } else {
      out += rest.front();
    }
    rest.remove_prefix(first.bytes_to_advance());
  }
  return out;
}

bool is_character_boundary(std::string_view text, std::size_t pos) {
  return pos >= text.size() || (static_cast<unsigned char>(text[pos]) & 0xC0) != 0x80;
}

bool line_starts_with_bom(std::string_view line) {
  return line.substr(std::min<std::size_t>(1, line.size())).starts_with(kByteOrderMark);
}

// Escapes the part that differs, between the common beginning and end.
void escape_invisible_changes(DiffDisplayLine& removed, DiffDisplayLine& added) {
  const std::string_view a = removed.text.substr(1), b = added.text.substr(1);
  const std::size_t max = std::min(a.size(), b.size());
  std::size_t head = 0;
  while (head < max && a[head] == b[head])
    ++head;
  while (!is_character_boundary(a, head) || !is_character_boundary(b, head))
    --head;
  std::size_t tail = 0;
  while (tail < max - head && a[a.size() - 1 - tail] == b[b.size() - 1 - tail])
    ++tail;
  while (!is_character_boundary(a, a.size() - tail) || !is_character_boundary(b, b.size() - tail))
    --tail;
  for (DiffDisplayLine* const line : {&removed, &added}) {
    const std::string_view text = line->text.substr(1);
    line->escaped_text = fmt::format("{}{}{}{}", line->text.front(), escape_lines_for_terminal(text.substr(0, head)),
                                     escape_non_printable(text.substr(head, text.size() - head - tail)),
                                     escape_lines_for_terminal(text.substr(text.size() - tail)));
  }
}

// `removed` and `added`: the lines of one change.
void escape_invisible_changes(std::vector<DiffDisplayLine*>& removed, std::vector<DiffDisplayLine*>& added) {
  std::vector<std::string> forms;
  forms.reserve(added.size());
  for (const DiffDisplayLine* const line : added)
    forms.push_back(visual_form(line->text.substr(1)));
  std::size_t next = 0;  // matching lines have the same order
  for (DiffDisplayLine* const line : removed) {
    const auto found =
        std::find(forms.begin() + static_cast<std::ptrdiff_t>(next), forms.end(), visual_form(line->text.substr(1)));
    if (found == forms.end()) continue;
    next = static_cast<std::size_t>(found - forms.begin());
    escape_invisible_changes(*line, *added[next++]);
  }
  removed.clear();
  added.clear();
}

}  // namespace

std::string escape_diff_for_terminal(std::string_view diff_text) {
  std::vector<DiffDisplayLine> lines;
  for (std::string_view rest = diff_text; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    lines.push_back({.text = line});
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
  }
  std::vector<DiffDisplayLine*> removed, added;
  bool in_hunk = false;  // before, "--- " and "+++ " begin the names
  for (DiffDisplayLine& line : lines) {
    in_hunk = in_hunk || line.text.starts_with("@@");
    if (in_hunk && line.text.starts_with('-')) {
      if (!added.empty()) escape_invisible_changes(removed, added);
      removed.push_back(&line);
    } else if (in_hunk && line.text.starts_with('+')) {
      added.push_back(&line);
    } else if (!line.text.starts_with('\\')) {  // "\ No newline at end of file"
      escape_invisible_changes(removed, added);
    }
  }
  escape_invisible_changes(removed, added);
  std::string out;
  for (const DiffDisplayLine& line : lines) {
    if (line_starts_with_bom(line.text)) {
      const std::string_view text = line.text.substr(1 + kByteOrderMark.size());
      // The note is after the line, so that the line stays readable.
      out += fmt::format("{}{}  \\ufeff {}\n", line.text.front(), escape_for_terminal(text),
                         tr("(byte order mark before the line)"));
    } else {
      out += line.escaped_text.empty() ? escape_lines_for_terminal(fmt::format("{}\n", line.text))
                                       : line.escaped_text + "\n";
    }
  }
  return out;
}

}  // namespace cc::cli
