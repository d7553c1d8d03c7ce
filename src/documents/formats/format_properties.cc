// java.util.Properties with the extensions of Spring Boot: several documents, and lists as `key[]=a,b`.
#include <algorithm>
#include <cctype>
#include <cstdint>
#include <string>
#include <utility>

#include "base/text/append_utf8.h"
#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

bool is_line_end(char c) {
  return c == '\n' || c == '\r';
}
bool is_space(char c) {
  return c == ' ' || c == '\t' || c == '\f';
}

class PropertiesParser {
 public:
  explicit PropertiesParser(DocumentBuilder& builder)
      : builder_(builder), content_(builder.content()), pos_(builder.start()) {}

  void read() {
    while (pos_ < content_.size() && !builder_.error()) {
      if (is_space(content_[pos_]) || is_line_end(content_[pos_])) {
        ++pos_;
      } else if (content_[pos_] == '#' || content_[pos_] == '!') {
        read_comment();
      } else {
        last_comment_ = '\0';
        read_entry();
      }
    }
    if (is_open_) builder_.close();
  }

 private:
  // `#---` separates documents if it is alone on its line, without a comment before or after it.
  void read_comment() {
    const char mark = content_[pos_];
    const std::size_t end = std::min(content_.find_first_of("\r\n", pos_), content_.size());
    const std::string_view line = content_.substr(pos_ + 1, end - pos_ - 1);
    after_separator_ = (pos_ == builder_.start() || is_line_end(content_[pos_ - 1])) && last_comment_ != mark &&
                       line.starts_with("---") && std::ranges::all_of(line.substr(3), is_space);
    if (!after_separator_) last_comment_ = mark;
    pos_ = end;
  }

  // Reads up to the end of the logical line, or to a delimiter. Only a text with a backslash is copied to `buffer`.
  std::pair<std::string_view, TextRange> read_text(std::string& buffer, auto is_delimiter) {
    TextRange range{pos_, pos_};
    for (const char c : content_.substr(pos_)) {
      if (c == '\\' || is_line_end(c) || is_delimiter(c)) break;
      ++range.end;
    }
    const std::string_view plain = content_.substr(pos_, range.size());
    pos_ = range.end;
    if (pos_ == content_.size() || content_[pos_] != '\\') return {plain, range};
    for (buffer = plain; !at_end() && !is_delimiter(content_[pos_]); range.end = pos_)
      append_character(buffer);
    return {buffer, range};
  }

  void read_entry() {
    const auto [key, range] = read_text(key_buffer_, [](char c) { return is_space(c) || c == '=' || c == ':'; });
    skip_spaces();
    if (!at_end() && (content_[pos_] == '=' || content_[pos_] == ':')) ++pos_;
    if (!key.ends_with("[]")) return read_value(key, range, false);
    const std::string list(key.substr(0, key.size() - 1));
    std::size_t index = 0;
    do {
      read_value(list + std::to_string(index++) + "]", range, true);
      if (!at_end()) ++pos_;  // the comma
    } while (!at_end() && !builder_.error());
  }

  void read_value(std::string_view key, TextRange key_range, bool is_list_item) {
    skip_spaces();
    const auto [value, range] = read_text(value_buffer_, [&](char c) { return is_list_item && c == ','; });
    if (key.empty()) return;
    if (std::exchange(after_separator_, false) && std::exchange(is_open_, false)) builder_.close();
    if (!std::exchange(is_open_, true)) {
      builder_.open({.kind = NodeKind::map,
                     .style = NodeStyle::block,
                     .offset = static_cast<std::uint32_t>(key_range.begin),
                     .range = key_range});
    }
    builder_.add_scalar(builder_.make_scalar(key_range, NodeStyle::plain, key));
    builder_.add_scalar(builder_.make_scalar({range.begin, pos_}, NodeStyle::plain, value));
  }

  // Whether the logical line ends here. Skips a backslash at the end of a line, and the leading whitespace of the next
  // line.
  bool at_end() {
    while (pos_ + 1 < content_.size() && content_[pos_] == '\\' && is_line_end(content_[pos_ + 1])) {
      pos_ += content_.substr(pos_ + 1).starts_with("\r\n") ? 3 : 2;
      while (pos_ < content_.size() && is_space(content_[pos_]))
        ++pos_;
    }
    return pos_ >= content_.size() || is_line_end(content_[pos_]);
  }
  void skip_spaces() {
    while (!at_end() && is_space(content_[pos_]))
      ++pos_;
  }

  // requires: !at_end()
  void append_character(std::string& out) {
    char c = content_[pos_++];
    if (c != '\\') {
      out.push_back(c);
      return;
    }
    if (pos_ >= content_.size()) return;
    c = content_[pos_++];
    constexpr std::string_view kEscapes = "tnrf", kMeanings = "\t\n\r\f";
    if (c == 'u') {
      append_utf16(out);
    } else if (const std::size_t known = kEscapes.find(c); known != std::string_view::npos) {
      out.push_back(kMeanings[known]);
    } else {
      out.push_back(c);
    }
  }

  // Reads the digits after \u; also a second \u escape if both form a surrogate pair.
  void append_utf16(std::string& out) {
    constexpr std::uint32_t kReplacement = 0xFFFD;
    std::uint32_t c = read_hex();
    const bool is_first = c >= 0xD800 && c < 0xDC00;
    if (is_first && content_.substr(pos_).starts_with("\\u")) {
      const std::size_t before = pos_;
      pos_ += 2;
      if (const std::uint32_t second = read_hex(); second >= 0xDC00 && second < 0xE000) {
        append_utf8(out, 0x10000 + ((c - 0xD800) << 10) + (second - 0xDC00));
        return;
      }
      pos_ = before;
    }
    append_utf8(out, c >= 0xD800 && c < 0xE000 ? kReplacement : c);
  }

  std::uint32_t read_hex() {
    const std::size_t escape = pos_ - 2;
    std::uint32_t value = 0;
    for (int digit = 0; digit < 4; ++digit, ++pos_) {
      if (at_end() || std::isxdigit(static_cast<unsigned char>(content_[pos_])) == 0) {
        builder_.fail(escape, errors::PropertiesMalformedEscape{});
        return 0;
      }
      const char c = content_[pos_];
      value = value * 16 + static_cast<std::uint32_t>(c <= '9' ? c - '0' : (c | 0x20) - 'a' + 10);
    }
    return value;
  }

  DocumentBuilder& builder_;
  const std::string_view content_;
  std::size_t pos_;
  std::string key_buffer_, value_buffer_;
  char last_comment_ = '\0';  // first character of the last line, if it was a comment
  bool is_open_ = false, after_separator_ = false;
};

}  // namespace

void parse_properties(DocumentBuilder& builder) {
  PropertiesParser(builder).read();
}

}  // namespace cc
