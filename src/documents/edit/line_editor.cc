// Keys in the lines of properties and env.
#include <algorithm>
#include <utility>

#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>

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
  explicit KeyLines(const Document& document) : by_key_(document.flat_key_count) {
    lines.reserve(document.flat_key_count);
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
    return found == by_key_.end() ? std::span<const std::size_t>()
                                  : std::span(found->second.data(), found->second.size());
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
    auto& indexes = by_key_[{document, key}];
    if (indexes.empty() || indexes.back() != lines.size() - 1) indexes.push_back(lines.size() - 1);
  }

  boost::unordered_flat_map<DocumentKey, boost::container::small_vector<std::size_t, 1>> by_key_;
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

// Finds the places of new keys. Many of them can follow one line, so it remembers where each search has ended.
class PrecedingLineFinder {
 public:
  PrecedingLineFinder(const KeyLines& target, const KeyLines& source) : target_(target), source_(source) {}

  // Returns a position on the line that precedes the key in the source, or on the last line of the document.
  std::size_t find(const KeyCopySpec& copy) {
    const auto copied = source_.find(copy.source_document_index, *copy.source_key);
    const std::size_t start = copied.empty() ? 0 : copied.front(), document = copy.target_document_index;
    std::optional<std::size_t> position;
    std::size_t at = start;
    for (; !position && at > 0 && source_.lines[at - 1].document == copy.source_document_index; --at) {
      if (const auto known = known_.find({document, at}); known != known_.end()) {
        position = known->second;
      } else if (const auto same = target_.find(document, source_.lines[at - 1].keys.front().key->text);
                 !same.empty()) {
        position = target_.lines[same.back()].range().end;
      }
    }
    if (!position) position = find_last_line(document);
    while (at < start)
      known_.try_emplace({document, ++at}, *position);
    return *position;
  }

 private:
  std::size_t find_last_line(std::size_t document) const {
    const auto lines = std::ranges::equal_range(target_.lines, document, {}, &KeyLine::document);
    return lines.empty() ? std::string_view::npos : lines.back().range().end;
  }

  const KeyLines &target_, &source_;
  // By document of the target and line of the source.
  boost::unordered_flat_map<std::pair<std::size_t, std::size_t>, std::size_t> known_;
};

}  // namespace

std::vector<TextEdit> copy_lines(const Document& target, const Document& source, std::span<const KeyCopySpec> keys) {
  const KeyLines target_lines(target), source_lines(source);
  std::vector<TextEdit> edits;
  PrecedingLineFinder preceding_lines(target_lines, source_lines);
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
      edits.push_back(insert_lines_after(target, preceding_lines.find(copy), std::move(lines)));
      continue;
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
