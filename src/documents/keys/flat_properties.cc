// java.util.Properties with the extensions of Spring Boot: several documents, and lists as `key[]=a,b`.
#include <algorithm>
#include <cstdint>

#include "base/text/append_utf8.h"
#include "documents/keys/flat_tree.h"

namespace cc {
namespace {

bool is_line_end(char c) {
  return c == '\n' || c == '\r';
}
bool is_space(char c) {
  return c == ' ' || c == '\t' || c == '\f';
}

class PropertiesReader {
 public:
  PropertiesReader(std::string_view content, std::vector<std::size_t>* offsets)
      : content_(content), offsets_(offsets) {}

  std::vector<FlatKeys> read() {
    while (at_ < content_.size()) {
      const bool at_line_start = at_ == 0 || is_line_end(content_[at_ - 1]);
      if (is_space(content_[at_]) || is_line_end(content_[at_])) {
        ++at_;
      } else if (content_[at_] == '#' || content_[at_] == '!') {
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
    const char mark = content_[at_];
    const std::size_t end = std::min(content_.find_first_of("\r\n", at_), content_.size());
    const std::string_view line = content_.substr(at_ + 1, end - at_ - 1);
    const bool divides = at_line_start && last_comment_ != mark && line.starts_with("---") &&
                         std::ranges::all_of(line.substr(3), is_space);
    if (divides) {
      if (!document_.empty()) documents_.push_back(std::exchange(document_, {}));
    } else {
      if (document_.empty() && !documents_.empty()) {
        document_ = std::move(documents_.back());
        documents_.pop_back();
      }
      last_comment_ = mark;
    }
    at_ = end;
  }

  void read_entry() {
    entry_ = at_;
    std::string key;
    while (!at_end() && (escaped_here() || (!is_space(content_[at_]) && content_[at_] != '=' && content_[at_] != ':')))
      append_character(key);
    skip_spaces();
    if (!at_end() && (content_[at_] == '=' || content_[at_] == ':')) ++at_;
    if (!key.ends_with("[]")) {
      put(std::move(key), read_value(false));
      return;
    }
    key.resize(key.size() - 2);
    std::size_t index = 0;
    do {
      list_keys_size_ += key.size();  // each item repeats the key
      put(key + "[" + std::to_string(index++) + "]", read_value(list_keys_size_ <= kLargestFlatKeys));
      if (!at_end()) ++at_;  // the comma
    } while (!at_end());
  }

  std::string read_value(bool of_list) {
    skip_spaces();
    std::string value;
    while (!at_end() && !(of_list && content_[at_] == ','))
      append_character(value);
    return value;
  }

  void put(std::string key, std::string value) {
    if (key.empty()) return;
    document_.push_back({std::move(key), std::move(value)});
    if (offsets_ != nullptr) offsets_->push_back(entry_);
  }

  // Whether the logical line ends here. Skips a backslash at the end of a line, and the leading blanks of the next
  // line.
  bool at_end() {
    while (at_ + 1 < content_.size() && content_[at_] == '\\' && is_line_end(content_[at_ + 1])) {
      at_ += content_.substr(at_ + 1).starts_with("\r\n") ? 3 : 2;
      while (at_ < content_.size() && is_space(content_[at_]))
        ++at_;
    }
    return at_ >= content_.size() || is_line_end(content_[at_]);
  }
  bool escaped_here() const { return content_[at_] == '\\'; }
  void skip_spaces() {
    while (!at_end() && is_space(content_[at_]))
      ++at_;
  }

  // requires: !at_end()
  void append_character(std::string& out) {
    char c = content_[at_++];
    if (c != '\\') {
      out.push_back(c);
      return;
    }
    if (at_ >= content_.size()) return;
    c = content_[at_++];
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
    if (is_first && content_.substr(at_).starts_with("\\u")) {
      const std::size_t before = at_;
      at_ += 2;
      if (const std::uint32_t second = read_hex(); second >= 0xDC00 && second < 0xE000) {
        append_utf8(out, 0x10000 + ((c - 0xD800) << 10) + (second - 0xDC00));
        return;
      }
      at_ = before;
    }
    append_utf8(out, c >= 0xD800 && c < 0xE000 ? kReplacement : c);
  }

  std::uint32_t read_hex() {
    std::uint32_t value = 0;
    for (int digit = 0; digit < 4 && !at_end(); ++digit, ++at_) {
      const char c = content_[at_];
      value = value * 16 + static_cast<std::uint32_t>(c <= '9' ? c - '0' : (c | 0x20) - 'a' + 10);
    }
    return value;
  }

  std::string_view content_;
  std::vector<std::size_t>* offsets_;  // may be null
  std::size_t at_ = 0, entry_ = 0;
  std::size_t list_keys_size_ = 0;
  char last_comment_ = '\0';  // first character of the last line, if it was a comment
  FlatKeys document_;
  std::vector<FlatKeys> documents_;
};

}  // namespace

std::vector<FlatKeys> flat_properties(std::string_view content, std::vector<std::size_t>* offsets) {
  return PropertiesReader(content, offsets).read();
}

}  // namespace cc
