// Keys in the lines of properties.
#include <algorithm>
#include <map>
#include <utility>

#include "documents/edit/key_editor.h"
#include "documents/keys/key_patterns.h"
#include "documents/keys/properties_text.h"
#include "documents/keys/tree_node.h"

namespace cc {
namespace {

struct PropertyLine {
  std::size_t document = 0;
  FlatKeyValues keys;              // several for `hosts[]=a,b`
  std::size_t begin = 0, end = 0;  // without the line end
};

class PropertyLines {
 public:
  explicit PropertyLines(std::string_view content) : content_(content) {
    std::vector<std::size_t> offsets;
    const std::vector<FlatKeyValues> documents = parse_properties(content, &offsets);
    auto offset = offsets.begin();
    for (std::size_t i = 0; i < documents.size(); ++i) {
      for (const FlatKeyValue& key : documents[i]) {
        const std::size_t begin = *offset++;
        if (entries_.empty() || entries_.back().begin != begin)
          entries_.push_back({.document = i, .keys = {}, .begin = begin, .end = find_property_end(content, begin)});
        entries_.back().keys.push_back(key);
        index_key(i, key.key);
      }
    }
  }

  const std::vector<PropertyLine>& entries() const { return entries_; }
  // The lines of a key, or of the items of a list, in their order.
  const std::vector<std::size_t>& find(std::size_t document, const std::string& key) const {
    static const std::vector<std::size_t> kNone;
    const auto found = by_key_.find({document, key});
    return found == by_key_.end() ? kNone : found->second;
  }
  std::string_view text(const PropertyLine& line) const { return content_.substr(line.begin, line.end - line.begin); }

 private:
  void index_key(std::size_t document, const std::string& key) {
    const std::size_t line = entries_.size() - 1;
    const auto add = [&](const std::string& name) {
      auto& lines = by_key_[{document, name}];
      if (lines.empty() || lines.back() != line) lines.push_back(line);
    };
    add(key);
    for (const std::size_t at : find_list_index_offsets(key))
      add(key.substr(0, at));
  }

  std::string_view content_;
  std::vector<PropertyLine> entries_;
  std::map<std::pair<std::size_t, std::string>, std::vector<std::size_t>> by_key_;
};

// Returns the lines to write into the target text for one key.
std::string format_copied_lines(const PropertyLines& source, const KeyCopySpec& copy) {
  std::string out;
  for (const std::size_t at : source.find(copy.source_document_index, *copy.source_key)) {
    const PropertyLine& line = source.entries()[at];
    if (*copy.source_key == copy.target_key) {
      out.append(source.text(line)).append("\n");
      continue;
    }
    for (const FlatKeyValue& key : line.keys)
      out += format_property_line(copy.target_key + key.key.substr(copy.source_key->size()), key.value);
  }
  return out;
}

// Whether the key has a single line with a value that can be replaced.
bool is_single_line_value(const PropertyLines& text, const std::vector<std::size_t>& lines, const std::string& key) {
  if (lines.size() != 1) return false;
  const PropertyLine& line = text.entries()[lines.front()];
  const std::string_view content = text.text(line);
  return line.keys.size() == 1 && line.keys.front().key == key &&
         std::string_view("=: \t\f").contains(content[find_property_value_start(content) - 1]);
}

}  // namespace

std::vector<TextEdit> copy_property_lines(std::string_view target, std::string_view source,
                                          std::span<const KeyCopySpec> keys) {
  const PropertyLines target_lines(target), source_lines(source);
  std::vector<TextEdit> edits;
  const auto remove = [&](const PropertyLine& line) {
    edits.push_back({line.begin, next_line_start(target, line.end) - line.begin, ""});
  };
  // The position after the line that precedes the key in the source, or the end of the document.
  const auto insertion_offset = [&](const KeyCopySpec& copy) {
    const auto& lines = source_lines.find(copy.source_document_index, *copy.source_key);
    for (std::size_t at = lines.empty() ? 0 : lines.front(); at-- > 0;) {
      if (source_lines.entries()[at].document != copy.source_document_index) break;
      const auto& same = target_lines.find(copy.target_document_index, source_lines.entries()[at].keys.front().key);
      if (!same.empty()) return next_line_start(target, target_lines.entries()[same.back()].end);
    }
    const auto last =
        std::find_if(target_lines.entries().rbegin(), target_lines.entries().rend(),
                     [&](const PropertyLine& line) { return line.document == copy.target_document_index; });
    return last == target_lines.entries().rend() ? target.size() : next_line_start(target, last->end);
  };

  for (const KeyCopySpec& copy : keys) {
    const auto& lines = target_lines.find(copy.target_document_index, copy.target_key);
    if (!copy.source_key) {
      for (const std::size_t at : lines)
        remove(target_lines.entries()[at]);
    } else if (lines.empty()) {
      const std::size_t at = insertion_offset(copy);
      const bool needs_newline =
          at > 0 && !is_property_line_end(target[at - 1]) && (edits.empty() || edits.back().offset != at);
      edits.push_back({at, 0, (needs_newline ? "\n" : "") + format_copied_lines(source_lines, copy)});
    } else if (const auto& source_indexes = source_lines.find(copy.source_document_index, *copy.source_key);
               is_single_line_value(target_lines, lines, copy.target_key) &&
               is_single_line_value(source_lines, source_indexes, *copy.source_key)) {
      const PropertyLine& line = target_lines.entries()[lines.front()];
      const std::size_t value = find_property_value_start(target_lines.text(line));
      const std::string_view new_text = source_lines.text(source_lines.entries()[source_indexes.front()]);
      edits.push_back({line.begin + value, line.end - line.begin - value,
                       std::string(new_text.substr(find_property_value_start(new_text)))});
    } else {
      const PropertyLine& first = target_lines.entries()[lines.front()];
      edits.push_back(
          {first.begin, next_line_start(target, first.end) - first.begin, format_copied_lines(source_lines, copy)});
      for (const std::size_t at : lines)
        if (at != lines.front()) remove(target_lines.entries()[at]);
    }
  }
  return edits;
}

}  // namespace cc
