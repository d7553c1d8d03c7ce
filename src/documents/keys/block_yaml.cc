#include "documents/keys/block_yaml.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/formats/text_scan.h"
#include "documents/keys/tree_node.h"

namespace cc {
namespace {

constexpr std::string_view kYamlSpaces = " \t";

bool ends_word(std::string_view text, std::size_t at) {
  return at >= text.size() || kYamlSpaces.contains(text[at]);
}

// The text before a comment, without trailing blanks.
std::string_view strip_comment(std::string_view text) {
  for (std::size_t at = text.find('#'); at != std::string_view::npos; at = text.find('#', at + 1)) {
    if (at == 0 || kYamlSpaces.contains(text[at - 1])) {
      text = text.substr(0, at);
      break;
    }
  }
  return text.substr(0, text.find_last_not_of(kYamlSpaces) + 1);
}

// Whether an unquoted key is a string, not a number, true or null.
bool is_text_key(std::string_view key) {
  constexpr std::size_t kMaxWord = 5;  // length of "false"
  const char first = to_ascii_lower(key.front());
  return (key.size() > kMaxWord && first >= 'a' && first <= 'z') ||
         resolve_plain_scalar(key)->kind == TreeNodeKind::string;
}

class BlockYamlScanner {
 public:
  // `visit` may be null: then the reader only checks whether it supports the content.
  BlockYamlScanner(std::string_view content, const std::function<void(const KeyPosition&)>* visit)
      : content_(content), visit_(visit) {}

  bool read() {
    while (!content_.empty()) {
      const std::size_t end = content_.find('\n');
      std::string_view text = content_.substr(0, end);
      content_.remove_prefix(end == std::string_view::npos ? content_.size() : end + 1);
      if (text.ends_with('\r')) text.remove_suffix(1);
      ++line_;
      if (text.contains('\r') || !read_line(text)) return false;
    }
    return true;
  }

 private:
  struct Level {
    bool is_map;
    std::size_t column;
    std::size_t length;     // length of the path to it
    std::size_t value = 0;  // length of the path to its latest value
    std::size_t index = 0;
  };

  bool read_line(std::string_view text) {
    const std::size_t indent = std::min(text.find_first_not_of(' '), text.size());
    std::string_view rest = text.substr(indent);
    if (rest.empty() || (skipped_ && indent > *skipped_)) return true;
    if (rest.front() == '#') return true;
    if (rest.front() == '\t') return rest.find_first_not_of(kYamlSpaces) == std::string_view::npos;
    skipped_.reset();
    if (indent == 0 && (rest.starts_with("---") || rest.starts_with("...")) && ends_word(rest, 3)) {
      open_.clear();
      return strip_comment(rest.substr(3)).empty();
    }
    std::size_t column = indent;
    std::optional<std::size_t> parent_column;  // column of an item: deeper lines belong to its text
    while (rest.front() == '-' && ends_word(rest, 1)) {
      on_item(column);
      parent_column = column;
      const std::size_t next = rest.find_first_not_of(kYamlSpaces, 1);
      if (next == std::string_view::npos || rest[next] == '#') return false;
      if (rest.substr(0, next).contains('\t')) return false;
      rest.remove_prefix(next);
      column += next;
    }
    return read_key(rest, column, parent_column);
  }

  bool read_key(std::string_view rest, std::size_t column, std::optional<std::size_t> parent_column) {
    constexpr std::string_view kNotPlain = "?{&*!%@`";
    if ((rest.front() == '?' || rest.front() == ':') && ends_word(rest, 1)) return false;
    std::string_view name;
    std::size_t colon = 0;
    const bool is_quoted = rest.front() == '"' || rest.front() == '\'';
    if (is_quoted) {
      const std::size_t end = find_quoted_string_end(rest, 0);
      if (end == std::string_view::npos) return false;
      name = rest.substr(1, end - 2);
      colon = rest.find_first_not_of(kYamlSpaces, end);
      if (colon == std::string_view::npos || rest[colon] != ':') return read_value(rest, parent_column);
      if (name.contains('\\') || name.contains('\'')) return false;
    } else {
      const std::string_view plain = strip_comment(rest);
      colon = plain.find(':');
      while (colon != std::string_view::npos && !ends_word(plain, colon + 1))
        colon = plain.find(':', colon + 1);
      if (colon == std::string_view::npos) return read_value(rest, parent_column);
      if (kNotPlain.contains(rest.front()) || rest.front() == '[') return false;
      name = plain.substr(0, plain.substr(0, colon).find_last_not_of(kYamlSpaces) + 1);
      if (name.empty()) return false;
    }
    on_key(name, is_quoted, column);
    const std::size_t value = rest.find_first_not_of(kYamlSpaces, colon + 1);
    return value == std::string_view::npos || read_value(rest.substr(value), column);
  }

  // Lines deeper than `parent_column` continue the value. nullopt if the value is on a separate line, and its end is
  // unknown.
  bool read_value(std::string_view value, std::optional<std::size_t> parent_column) {
    if (!parent_column) return false;
    while (!value.empty() && (value.front() == '&' || value.front() == '!')) {
      const std::size_t end = std::min(value.find_first_of(kYamlSpaces), value.size());
      value.remove_prefix(std::min(value.find_first_not_of(kYamlSpaces, end), value.size()));
    }
    if (value.empty() || value.front() == '#') return true;
    if (value.front() == '"' || value.front() == '\'') {
      const std::size_t end = find_quoted_string_end(value, 0);
      return end != std::string_view::npos && strip_comment(value.substr(end)).empty();
    }
    value = strip_comment(value);
    if (value.front() == '{') return value == "{}";
    if (value.front() == '[') return read_list(value);
    skipped_ = parent_column;
    return true;
  }

  // Reads a list on one line: [a, b].
  bool read_list(std::string_view list) {
    if (list.size() < 2 || list.find_first_of("[]{}\"':?&*!#", 1) != list.size() - 1 || list.back() != ']')
      return false;
    list = trim(list.substr(1, list.size() - 2));
    if (list.empty()) return true;
    if (open_.empty()) return false;
    const std::size_t length = open_.back().value;
    std::size_t index = 0;
    for (const std::string_view element : split(list, ',')) {
      if (trim(element).empty()) return false;
      emit_key(length, fmt::format("[{}]", index++));
    }
    return true;
  }

  void close_deeper_levels(std::size_t column) {
    while (!open_.empty() && open_.back().column > column)
      open_.pop_back();
  }
  void open(bool is_map, std::size_t column) {
    const std::size_t length = open_.empty() ? 0 : open_.back().value;
    open_.push_back({.is_map = is_map, .column = column, .length = length});
  }
  // A list may begin in the same column as the key that it belongs to.
  void on_item(std::size_t column) {
    close_deeper_levels(column);
    if (open_.empty() || open_.back().is_map || open_.back().column != column) open(false, column);
    Level& list = open_.back();
    list.value = emit_key(list.length, visit_ != nullptr ? fmt::format("[{}]", list.index++) : std::string());
  }
  void on_key(std::string_view name, bool is_quoted, std::size_t column) {
    close_deeper_levels(column);
    if (!open_.empty() && !open_.back().is_map && open_.back().column == column) open_.pop_back();
    if (open_.empty() || open_.back().column != column) open(true, column);
    Level& map = open_.back();
    if (visit_ == nullptr) return;
    const bool is_text = is_quoted || is_text_key(name);
    map.value = emit_key(map.length, is_text ? std::string(name) : fmt::format("[{}]", name));
  }

  // Reports a key, and returns the length of its path.
  std::size_t emit_key(std::size_t length, const std::string& name) {
    if (visit_ == nullptr) return 0;
    path_.resize(length);
    if (!path_.empty() && !name.starts_with('[')) path_ += '.';
    path_ += name;
    (*visit_)({.path = path_, .segment_offset = length, .line = line_});
    return path_.size();
  }

  std::string_view content_;
  const std::function<void(const KeyPosition&)>* visit_;
  std::vector<Level> open_;
  std::string path_;
  std::size_t line_ = 0;
  std::optional<std::size_t> skipped_;
};

}  // namespace

bool try_for_each_block_yaml_key(std::string_view content, const std::function<void(const KeyPosition&)>& visit) {
  return BlockYamlScanner(content, nullptr).read() && BlockYamlScanner(content, &visit).read();
}

}  // namespace cc
