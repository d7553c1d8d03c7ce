// The syntax of java.util.Properties accepts almost any text: only a malformed \uXXXX is rejected.
#include <algorithm>
#include <cctype>
#include <cstdint>

#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

bool ends_line(char c) {
  return c == '\n' || c == '\r';
}
bool is_blank(char c) {
  return c == ' ' || c == '\t' || c == '\f';
}

// The characters of one logical line: a backslash at the end of a line joins it to the next one, without that line's
// leading blanks.
class LogicalLine {
 public:
  LogicalLine(std::string_view content, std::size_t at) : content_(content), at_(at) { join(); }
  bool done() const { return at_ >= content_.size() || ends_line(content_[at_]); }
  char peek() const { return content_[at_]; }
  std::size_t at() const { return at_; }

  // Skips a backslash together with the character that it escapes, so that the second of two backslashes does not join
  // lines.
  void next() {
    const bool escapes = peek() == '\\';
    ++at_;
    if (escapes && !done()) ++at_;
    join();
  }

 private:
  void join() {
    while (at_ + 1 < content_.size() && content_[at_] == '\\' && ends_line(content_[at_ + 1])) {
      at_ += content_.substr(at_ + 1).starts_with("\r\n") ? 3 : 2;
      while (at_ < content_.size() && is_blank(content_[at_]))
        ++at_;
    }
  }

  std::string_view content_;
  std::size_t at_;
};

// `key[]=a,b` is a list, and each item repeats the key. An escape can stand for the bracket.
void add_property(FlatSize& flat, std::string_view key, std::size_t commas) {
  const std::uint64_t items = key.ends_with(']') || key.contains('\\') ? commas + 1 : 1;
  flat.add(key.size() + (items > 1 ? FlatSize::kIndex : 0), {.keys = items, .bytes = items * FlatSize::kPerKey});
}

}  // namespace

SyntaxResult check_properties(std::string_view content, FlatSize& flat) {
  std::size_t at = 0;
  while (at < content.size()) {
    while (at < content.size() && (is_blank(content[at]) || ends_line(content[at])))
      ++at;
    if (at == content.size()) break;
    if (content[at] == '#' || content[at] == '!') {
      while (at < content.size() && !ends_line(content[at]))
        ++at;
      continue;
    }
    LogicalLine line(content, at);
    std::size_t end_of_key = std::string_view::npos, commas = 0;
    while (!line.done()) {
      const std::size_t start = line.at();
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
    add_property(flat, content.substr(at, std::min(end_of_key, line.at()) - at), commas);
    at = line.at();
  }
  return std::nullopt;
}

}  // namespace cc
