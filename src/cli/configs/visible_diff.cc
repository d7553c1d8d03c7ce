#include "cli/configs/visible_diff.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "base/text/unicode.h"
#include "base/text/utf8.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

struct ShownLine {
  std::string_view text;   // with '+' or '-', without newline
  std::string shown = {};  // text with escapes; empty: same as `text`
};

bool is_invisible(char32_t c) {
  return is_control(c) || c == 0xAD || (c >= 0x200B && c <= 0x200F) || (c >= 0x2028 && c <= 0x202E) ||
         (c >= 0x2060 && c <= 0x206F) || (c >= 0xFE00 && c <= 0xFE0F) || c == 0xFEFF;
}

bool is_space(char32_t c) {
  return c == ' ' || c == '\t' || c == 0xA0 || c == 0x1680 || (c >= 0x2000 && c <= 0x200A) || c == 0x202F ||
         c == 0x205F || c == 0x3000;
}

// Returns the same text for lines that look the same.
std::string look_of(std::string_view line) {
  std::string look;
  for (std::string_view rest = line; !rest.empty();) {
    const Character first = first_character(rest);
    if (is_space(first.code)) {
      if (!look.ends_with(' ')) look += ' ';
    } else if (first.bytes == 0 || !is_invisible(first.code)) {
      look += rest.substr(0, first.step());
    }
    rest.remove_prefix(first.step());
  }
  look.erase(look.find_last_not_of(' ') + 1);
  return to_nfc(look);
}

// Escapes all characters except visible ASCII.
std::string escaped(std::string_view text) {
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const Character first = first_character(rest);
    if (first.bytes == 0) {
      out += fmt::format("\\x{:02x}", static_cast<unsigned char>(rest.front()));
    } else if (first.code == '\r' || first.code == '\t') {
      out += first.code == '\r' ? "\\r" : "\\t";
    } else if (first.code <= ' ' || first.code == 0x7F) {
      out += fmt::format("\\x{:02x}", static_cast<unsigned>(first.code));
    } else if (first.code > 0x7F) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(first.code));
    } else {
      out += rest.front();
    }
    rest.remove_prefix(first.step());
  }
  return out;
}

bool begins_character(std::string_view text, std::size_t at) {
  return at >= text.size() || (static_cast<unsigned char>(text[at]) & 0xC0) != 0x80;
}

bool begins_with_mark(std::string_view line) {
  return line.substr(std::min<std::size_t>(1, line.size())).starts_with(kByteOrderMark);
}

// Escapes the part that differs, between the common beginning and end.
void tell_apart(ShownLine& removed, ShownLine& added) {
  const std::string_view a = removed.text.substr(1), b = added.text.substr(1);
  const std::size_t max = std::min(a.size(), b.size());
  std::size_t head = 0;
  while (head < max && a[head] == b[head])
    ++head;
  while (!begins_character(a, head) || !begins_character(b, head))
    --head;
  std::size_t tail = 0;
  while (tail < max - head && a[a.size() - 1 - tail] == b[b.size() - 1 - tail])
    ++tail;
  while (!begins_character(a, a.size() - tail) || !begins_character(b, b.size() - tail))
    --tail;
  for (ShownLine* const line : {&removed, &added}) {
    const std::string_view text = line->text.substr(1);
    line->shown = fmt::format("{}{}{}{}", line->text.front(), escape_lines_for_terminal(text.substr(0, head)),
                              escaped(text.substr(head, text.size() - head - tail)),
                              escape_lines_for_terminal(text.substr(text.size() - tail)));
  }
}

// `removed` and `added`: the lines of one change.
void tell_apart(std::vector<ShownLine*>& removed, std::vector<ShownLine*>& added) {
  std::vector<std::string> looks;
  looks.reserve(added.size());
  for (const ShownLine* const line : added)
    looks.push_back(look_of(line->text.substr(1)));
  std::size_t next = 0;  // matching lines have the same order
  for (ShownLine* const line : removed) {
    const auto found =
        std::find(looks.begin() + static_cast<std::ptrdiff_t>(next), looks.end(), look_of(line->text.substr(1)));
    if (found == looks.end()) continue;
    next = static_cast<std::size_t>(found - looks.begin());
    tell_apart(*line, *added[next++]);
  }
  removed.clear();
  added.clear();
}

}  // namespace

std::string visible_diff(std::string_view unified) {
  std::vector<ShownLine> lines;
  for (std::string_view rest = unified; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    lines.push_back({.text = line});
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
  }
  std::vector<ShownLine*> removed, added;
  bool in_hunk = false;  // before, "--- " and "+++ " begin the names
  for (ShownLine& line : lines) {
    in_hunk = in_hunk || line.text.starts_with("@@");
    if (in_hunk && line.text.starts_with('-')) {
      if (!added.empty()) tell_apart(removed, added);
      removed.push_back(&line);
    } else if (in_hunk && line.text.starts_with('+')) {
      added.push_back(&line);
    } else if (!line.text.starts_with('\\')) {  // "\ No newline at end of file"
      tell_apart(removed, added);
    }
  }
  tell_apart(removed, added);
  std::string out;
  for (const ShownLine& line : lines) {
    if (begins_with_mark(line.text)) {
      const std::string_view text = line.text.substr(1 + kByteOrderMark.size());
      // The note is after the line, so that the line stays readable.
      out += fmt::format("{}{}  \\ufeff {}\n", line.text.front(), visible(text),
                         translated("(byte order mark before the line)"));
    } else {
      out += line.shown.empty() ? escape_lines_for_terminal(fmt::format("{}\n", line.text)) : line.shown + "\n";
    }
  }
  return out;
}

}  // namespace cc::cli
