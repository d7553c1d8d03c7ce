// Keys in the lines of properties.
#include <algorithm>
#include <map>
#include <utility>

#include "documents/keys/flat_tree.h"
#include "documents/keys/key_text.h"
#include "documents/keys/properties_text.h"
#include "documents/keys/property_pattern.h"

namespace cc {
namespace {

struct PropertyLine {
  std::size_t document = 0;
  FlatKeys keys;                   // several for `hosts[]=a,b`
  std::size_t begin = 0, end = 0;  // without the line end
};

class PropertyLines {
 public:
  explicit PropertyLines(std::string_view content) : content_(content) {
    std::vector<std::size_t> offsets;
    const std::vector<FlatKeys> documents = flat_properties(content, &offsets);
    auto offset = offsets.begin();
    for (std::size_t i = 0; i < documents.size(); ++i) {
      for (const FlatKey& key : documents[i]) {
        const std::size_t begin = *offset++;
        if (all_.empty() || all_.back().begin != begin)
          all_.push_back({.document = i, .keys = {}, .begin = begin, .end = end_of_property(content, begin)});
        all_.back().keys.push_back(key);
        note(i, key.key);
      }
    }
  }

  const std::vector<PropertyLine>& all() const { return all_; }
  // The lines of a key, or of the items of a list, in their order.
  const std::vector<std::size_t>& of(std::size_t document, const std::string& key) const {
    static const std::vector<std::size_t> kNone;
    const auto found = by_key_.find({document, key});
    return found == by_key_.end() ? kNone : found->second;
  }
  std::string_view text(const PropertyLine& line) const { return content_.substr(line.begin, line.end - line.begin); }

 private:
  void note(std::size_t document, const std::string& key) {
    const std::size_t line = all_.size() - 1;
    const auto add = [&](const std::string& name) {
      auto& lines = by_key_[{document, name}];
      if (lines.empty() || lines.back() != line) lines.push_back(line);
    };
    add(key);
    for (const std::size_t at : list_indexes(key))
      add(key.substr(0, at));
  }

  std::string_view content_;
  std::vector<PropertyLine> all_;
  std::map<std::pair<std::size_t, std::string>, std::vector<std::size_t>> by_key_;
};

// Returns the lines to write into the target text for one key.
std::string lines_for(const PropertyLines& from, const CopiedKey& one) {
  std::string out;
  for (const std::size_t at : from.of(one.from_document, *one.from)) {
    const PropertyLine& line = from.all()[at];
    if (*one.from == one.key) {
      out.append(from.text(line)).append("\n");
      continue;
    }
    for (const FlatKey& key : line.keys)
      out += property_line(one.key + key.key.substr(one.from->size()), key.value);
  }
  return out;
}

// Whether the key has a single line with a value that can be replaced.
bool is_single(const PropertyLines& text, const std::vector<std::size_t>& lines, const std::string& key) {
  if (lines.size() != 1) return false;
  const PropertyLine& line = text.all()[lines.front()];
  const std::string_view content = text.text(line);
  return line.keys.size() == 1 && line.keys.front().key == key &&
         std::string_view("=: \t\f").contains(content[begin_of_property_value(content) - 1]);
}

}  // namespace

std::vector<TextEdit> copy_property_lines(std::string_view into, std::string_view from,
                                          std::span<const CopiedKey> keys) {
  const PropertyLines old(into), given(from);
  std::vector<TextEdit> edits;
  const auto remove = [&](const PropertyLine& line) {
    edits.push_back({line.begin, end_of_line(into, line.end) - line.begin, ""});
  };
  // The position after the line that precedes the key in `from`, or the end of the document.
  const auto place_of = [&](const CopiedKey& one) {
    const auto& lines = given.of(one.from_document, *one.from);
    for (std::size_t at = lines.empty() ? 0 : lines.front(); at-- > 0;) {
      if (given.all()[at].document != one.from_document) break;
      const auto& same = old.of(one.document, given.all()[at].keys.front().key);
      if (!same.empty()) return end_of_line(into, old.all()[same.back()].end);
    }
    const auto last = std::find_if(old.all().rbegin(), old.all().rend(),
                                   [&](const PropertyLine& line) { return line.document == one.document; });
    return last == old.all().rend() ? into.size() : end_of_line(into, last->end);
  };

  for (const CopiedKey& one : keys) {
    const auto& lines = old.of(one.document, one.key);
    if (!one.from) {
      for (const std::size_t at : lines)
        remove(old.all()[at]);
    } else if (lines.empty()) {
      const std::size_t at = place_of(one);
      const bool lacks_line_end =
          at > 0 && !ends_property_line(into[at - 1]) && (edits.empty() || edits.back().offset != at);
      edits.push_back({at, 0, (lacks_line_end ? "\n" : "") + lines_for(given, one)});
    } else if (const auto& with = given.of(one.from_document, *one.from);
               is_single(old, lines, one.key) && is_single(given, with, *one.from)) {
      const PropertyLine& line = old.all()[lines.front()];
      const std::size_t value = begin_of_property_value(old.text(line));
      const std::string_view now = given.text(given.all()[with.front()]);
      edits.push_back(
          {line.begin + value, line.end - line.begin - value, std::string(now.substr(begin_of_property_value(now)))});
    } else {
      const PropertyLine& first = old.all()[lines.front()];
      edits.push_back({first.begin, end_of_line(into, first.end) - first.begin, lines_for(given, one)});
      for (const std::size_t at : lines)
        if (at != lines.front()) remove(old.all()[at]);
    }
  }
  return edits;
}

}  // namespace cc
