// java.util.Properties with the extensions of Spring Boot: several documents, and lists as `key[]=a,b`.
#include <algorithm>
#include <cstdint>

#include "base/text/append_utf8.h"
#include "documents/keys/tree_node.h"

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
  PropertiesParser(std::string_view content, std::vector<std::size_t>* offsets)
      : content_(content), offsets_(offsets) {}

  std::vector<FlatKeyValues> read() {
    while (pos_ < content_.size()) {
      const bool at_line_start = pos_ == 0 || is_line_end(content_[pos_ - 1]);
      if (is_space(content_[pos_]) || is_line_end(content_[pos_])) {
        ++pos_;
      } else if (content_[pos_] == '#' || content_[pos_] == '!') {
        read_comment(at_line_start);
      } else {
        last_comment_ = '\0';
        read_entry();
      }
    }
    if (!document_.empty()) documents_.push_back(std::move(document_));
    return std::move(documents_);
  }

 private:
  // `#---` separates documents if it is alone on its line, without a comment before or after it.
  void read_comment(bool at_line_start) {
    const char mark = content_[pos_];
    const std::size_t end = std::min(content_.find_first_of("\r\n", pos_), content_.size());
    const std::string_view line = content_.substr(pos_ + 1, end - pos_ - 1);
    const bool is_separator = at_line_start && last_comment_ != mark && line.starts_with("---") &&
                              std::ranges::all_of(line.substr(3), is_space);
    if (is_separator) {
      if (!document_.empty()) documents_.push_back(std::exchange(document_, {}));
    } else {
      if (document_.empty() && !documents_.empty()) {
        document_ = std::move(documents_.back());
        documents_.pop_back();
      }
      last_comment_ = mark;
    }
    pos_ = end;
  }

  void read_entry() {
    entry_ = pos_;
    std::string key;
    while (!at_end() && (at_escape() || (!is_space(content_[pos_]) && content_[pos_] != '=' && content_[pos_] != ':')))
      append_character(key);
    skip_spaces();
    if (!at_end() && (content_[pos_] == '=' || content_[pos_] == ':')) ++pos_;
    if (!key.ends_with("[]")) {
      put(std::move(key), read_value(false));
      return;
    }
    key.resize(key.size() - 2);
    std::size_t index = 0;
    do {
      list_keys_size_ += key.size();  // each item repeats the key
      put(key + "[" + std::to_string(index++) + "]", read_value(list_keys_size_ <= kMaxFlattenedBytes));
      if (!at_end()) ++pos_;  // the comma
    } while (!at_end());
  }

  std::string read_value(bool is_list_item) {
    skip_spaces();
    std::string value;
    while (!at_end() && !(is_list_item && content_[pos_] == ','))
      append_character(value);
    return value;
  }

  void put(std::string key, std::string value) {
    if (key.empty()) return;
    document_.push_back({std::move(key), std::move(value)});
    if (offsets_ != nullptr) offsets_->push_back(entry_);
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
  bool at_escape() const { return content_[pos_] == '\\'; }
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
    std::uint32_t value = 0;
    for (int digit = 0; digit < 4 && !at_end(); ++digit, ++pos_) {
      const char c = content_[pos_];
      value = value * 16 + static_cast<std::uint32_t>(c <= '9' ? c - '0' : (c | 0x20) - 'a' + 10);
    }
    return value;
  }

  std::string_view content_;
  std::vector<std::size_t>* offsets_;  // may be null
  std::size_t pos_ = 0, entry_ = 0;
  std::size_t list_keys_size_ = 0;
  char last_comment_ = '\0';  // first character of the last line, if it was a comment
  FlatKeyValues document_;
  std::vector<FlatKeyValues> documents_;
};

}  // namespace

std::vector<FlatKeyValues> parse_properties(std::string_view content, std::vector<std::size_t>* key_offsets) {
  return PropertiesParser(content, key_offsets).read();
}

}  // namespace cc
