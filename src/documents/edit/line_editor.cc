// Keys in the lines of properties and env.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "documents/edit/key_editor.h"
#include "documents/keys/key_patterns.h"
#include "documents/keys/properties_text.h"

namespace cc {
namespace {

struct KeyLine {
  std::size_t document = 0;
  std::span<const ChildNode> keys;  // several for `hosts[]=a,b`

  TextRange range() const { return {keys.front().key->offset, keys.back().value->range.end}; }
};

class KeyLines {
 public:
  explicit KeyLines(const Document& document) {
    for (std::size_t i = 0; i < document.roots.size(); ++i) {
      for (const ChildNode& child : document.roots[i]->children) {
        if (lines.empty() || lines.back().range().begin != child.key->offset) lines.push_back({i, {&child, 1}});
        lines.back().keys = {lines.back().keys.data(), &child + 1};
        index(i, child.key->text);
        for (const std::size_t at : find_list_index_offsets(child.key->text))
          index(i, child.key->text.substr(0, at));
      }
    }
  }

  // The indexes of the lines of a key, or of the items of a list, in their order.
  std::span<const std::size_t> find(std::size_t document, std::string_view key) const {
    const auto found = by_key_.find({document, key});
    return found == by_key_.end() ? std::span<const std::size_t>() : found->second;
  }

  // Returns the line that gives the key its value, or null for a list or a missing key.
  const ChildNode* find_single(std::size_t document, std::string_view key) const {
    const auto indexes = find(document, key);
    const auto is_single = [&](std::size_t i) {
      return lines[i].keys.size() == 1 && lines[i].keys[0].key->text == key;
    };
    return !indexes.empty() && std::ranges::all_of(indexes, is_single) ? lines[indexes.back()].keys.data() : nullptr;
  }

  std::vector<KeyLine> lines;

 private:
  void index(std::size_t document, std::string_view key) {
    std::vector<std::size_t>& indexes = by_key_[{document, key}];
    if (indexes.empty() || indexes.back() != lines.size() - 1) indexes.push_back(lines.size() - 1);
  }

  std::map<std::pair<std::size_t, std::string_view>, std::vector<std::size_t>> by_key_;
};

// Returns the lines to write into the target text for one key.
std::string format_copied_lines(const Document& source, const KeyLines& lines, const KeyCopySpec& copy) {
  std::string out;
  for (const std::size_t at : lines.find(copy.source_document_index, *copy.source_key)) {
    if (*copy.source_key == copy.target_key) {
      out.append(source.slice(lines.lines[at].range())).append("\n");
      continue;
    }
    for (const auto& [key, value] : lines.lines[at].keys) {
      const std::string name = copy.target_key + std::string(key->text.substr(copy.source_key->size()));
      out += source.format == ConfigFormat::env ? name + "=" + std::string(source.slice(value->range)) + "\n"
                                                : format_property_line(name, value->text);
    }
  }
  return out;
}

// A position on the line that precedes the key in the source, or on the last line of the document.
std::size_t find_preceding_line(const KeyLines& target, const KeyLines& source, const KeyCopySpec& copy) {
  const auto copied = source.find(copy.source_document_index, *copy.source_key);
  for (std::size_t at = copied.empty() ? 0 : copied.front(); at-- > 0;) {
    if (source.lines[at].document != copy.source_document_index) break;
    const auto same = target.find(copy.target_document_index, source.lines[at].keys.front().key->text);
    if (!same.empty()) return target.lines[same.back()].range().end;
  }
  const auto last =
      std::ranges::find(target.lines.rbegin(), target.lines.rend(), copy.target_document_index, &KeyLine::document);
  return last == target.lines.rend() ? std::string_view::npos : last->range().end;
}

}  // namespace

std::vector<TextEdit> copy_lines(const Document& target, const Document& source, std::span<const KeyCopySpec> keys) {
  const KeyLines target_lines(target), source_lines(source);
  std::vector<TextEdit> edits;
  std::set<std::size_t> insertions;
  for (const KeyCopySpec& copy : keys) {
    const auto existing = target_lines.find(copy.target_document_index, copy.target_key);
    const ChildNode* const old = target_lines.find_single(copy.target_document_index, copy.target_key);
    const ChildNode* const copied =
        copy.source_key ? source_lines.find_single(copy.source_document_index, *copy.source_key) : nullptr;
    if (old != nullptr && copied != nullptr) {
      const KeyLocation location{.key = {}, .name = old->key, .value = old->value};
      edits.push_back(*replace_value(target, location, {std::string(source.slice(copied->value->range))}));
      continue;
    }
    std::string lines = copy.source_key ? format_copied_lines(source, source_lines, copy) : "";
    if (existing.empty() && !lines.empty()) {
      TextEdit edit = insert_lines_after(target, find_preceding_line(target_lines, source_lines, copy), lines);
      // Only the first insertion has to end the line before it.
      if (!insertions.insert(edit.range.begin).second) edit.replacement = lines;
      edits.push_back(std::move(edit));
    }
    for (const std::size_t at : existing) {
      const TextRange range = target_lines.lines[at].range();
      edits.push_back({{line_start(target.content, range.begin), next_line_start(target.content, range.end)},
                       std::exchange(lines, "")});
    }
  }
  return edits;
}

}  // namespace cc
