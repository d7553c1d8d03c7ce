// The syntax of java.util.Properties accepts almost any text: only a malformed \uXXXX is rejected.
#include <algorithm>
#include <cctype>
#include <cstdint>

#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

bool is_line_terminator(char c) {
  return c == '\n' || c == '\r';
}
bool is_blank(char c) {
  return c == ' ' || c == '\t' || c == '\f';
}

// The characters of one logical line: a backslash at the end of a line joins it to the next one, without that line's
// leading whitespace.
class LogicalLine {
 public:
  LogicalLine(std::string_view content, std::size_t pos) : content_(content), pos_(pos) { skip_continuations(); }
  bool done() const { return pos_ >= content_.size() || is_line_terminator(content_[pos_]); }
  char peek() const { return content_[pos_]; }
  std::size_t pos() const { return pos_; }

  // Skips a backslash together with the character that it escapes, so that the second of two backslashes does not join
  // lines.
  void next() {
    const bool escapes = peek() == '\\';
    ++pos_;
    if (escapes && !done()) ++pos_;
    skip_continuations();
  }

 private:
  void skip_continuations() {
    while (pos_ + 1 < content_.size() && content_[pos_] == '\\' && is_line_terminator(content_[pos_ + 1])) {
      pos_ += content_.substr(pos_ + 1).starts_with("\r\n") ? 3 : 2;
      while (pos_ < content_.size() && is_blank(content_[pos_]))
        ++pos_;
    }
  }

  std::string_view content_;
  std::size_t pos_;
};

// `key[]=a,b` is a list, and each item repeats the key. An escape can stand for the bracket.
void add_property(FlattenedSize& flat_size, std::string_view key, std::size_t commas) {
  const std::uint64_t items = key.ends_with(']') || key.contains('\\') ? commas + 1 : 1;
  flat_size.add(key.size() + (items > 1 ? FlattenedSize::kTypicalListIndexLength : 0),
                {.key_count = items, .bytes = items * FlattenedSize::kKeyOverheadBytes});
}

}  // namespace

SyntaxCheckResult check_properties_syntax(std::string_view content, FlattenedSize& flat_size) {
  std::size_t pos = 0;
  while (pos < content.size()) {
    while (pos < content.size() && (is_blank(content[pos]) || is_line_terminator(content[pos])))
      ++pos;
    if (pos == content.size()) break;
    if (content[pos] == '#' || content[pos] == '!') {
      while (pos < content.size() && !is_line_terminator(content[pos]))
        ++pos;
      continue;
    }
    LogicalLine line(content, pos);
    std::size_t end_of_key = std::string_view::npos, commas = 0;
    while (!line.done()) {
      const std::size_t start = line.pos();
      const char c = line.peek();
      if (c == '=' || c == ':' || is_blank(c)) end_of_key = std::min(end_of_key, start);
      if (c == ',') ++commas;
      if (c != '\\' || content.substr(start, 2) != "\\u") {
        line.next();
        continue;
      }
      line.next();
      for (int digit = 0; digit < 4; ++digit) {
        if (line.done() || std::isxdigit(static_cast<unsigned char>(line.peek())) == 0) {
          return SyntaxError{start, errors::PropertiesMalformedEscape{}};
        }
        line.next();
      }
    }
    add_property(flat_size, content.substr(pos, std::min(end_of_key, line.pos()) - pos), commas);
    pos = line.pos();
  }
  return std::nullopt;
}

}  // namespace cc
