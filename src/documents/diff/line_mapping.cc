#include "documents/diff/line_mapping.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/diff/diff.h"
#include "documents/diff/key_matching.h"
#include "documents/formats/line_index.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_positions.h"
#include "documents/keys/text_values.h"

namespace cc {
namespace {

// A content with the last key of each line.
struct KeyedLines {
  using Key = std::pair<std::size_t, std::string>;  // with its document

  KeyedLines(ConfigFormat format, std::string_view content) {
    lines = split(content, '\n');
    keys.resize(lines.size() + 1);
    if (!can_flatten(format)) {
      add_text_values(format, content);
      return;
    }
    const Result<Document> document = parse_document(format, content);
    documents = document.and_then(flatten_document).value_or(FlatDocuments());
    if (documents.empty()) return;
    const LineIndex index(content);
    for_each_key(*document, KeyWalk::written, [&](const KeyPosition& position) {
      if (position.depth != 0 && position.path.size() <= kMaxKeyLength)
        keys[index.line_at(position.offset())] = {position.document_index, std::string(position.path)};
    });
  }

  void add_text_values(ConfigFormat format, std::string_view content) {
    documents.assign(1, {});
    std::map<std::string, std::size_t> counts;
    for (const TextAssignment& value : extract_text_assignments(format, content)) {
      std::string key = value.indexed_parent_path + value.name.substr(0, kMaxKeyLength);
      if (!is_list_item_id_key(key)) key += fmt::format("[{}]", counts[key]++);
      const auto next = std::ranges::upper_bound(lines, value.raw_value.data(), {}, &std::string_view::data);
      keys[static_cast<std::size_t>(next - lines.begin())].second = key;
      documents[0].keys.push_back({std::move(key), std::string(value.value)});
    }
  }

  static constexpr std::size_t kMaxKeyLength = 500;  // each line has a copy; those with a longer key count as text

  FlatDocuments documents;
  std::vector<std::string_view> lines{};  // from 0
  std::vector<Key> keys{};                // from 1; "" for a line without a key
};

// In JSON, a line gets a comma when a key is added after it.
std::string_view strip_trailing_comma(std::string_view line) {
  return line.substr(0, line.size() - (line.ends_with(',') ? 1 : 0));
}

}  // namespace

std::vector<std::size_t> map_unchanged_lines(ConfigFormat old_format, std::string_view before, ConfigFormat new_format,
                                             std::string_view after) {
  const KeyedLines old(old_format, before), current(new_format, after);
  std::vector<std::size_t> mapping(old.keys.size());
  for_each_diff_line(before, after, [&](const DiffLine& line) {
    if (line.kind == DiffLine::Kind::same && current.keys.at(line.new_line).second.empty())
      mapping[line.old_line] = line.new_line;
  });
  std::map<KeyedLines::Key, std::size_t> line_by_key;
  std::vector<std::size_t> last_with_key(current.keys.size());  // for each line
  for (std::size_t line = 1; line < current.keys.size(); ++line) {
    line_by_key[current.keys[line]] = line;
    last_with_key[line] = current.keys[line].second.empty() ? last_with_key[line - 1] : line;
  }
  // With this argument it pairs only items that are more than half equal. In doubt, a comment is outdated.
  const KeyMatching matching(old.documents, current.documents, [](const FlatKeyValue&) { return false; });
  std::size_t key_line = 0;  // in `after`, for the last key so far
  bool in_block = false;     // a text of YAML with lines of its own, which belong to that key
  for (std::size_t line = 1; line < old.keys.size(); ++line) {
    const auto& [document, key] = old.keys[line];
    const std::string_view text = trim(old.lines[line - 1]);
    if (key.empty()) {
      if (in_block && last_with_key[mapping[line]] != key_line) mapping[line] = 0;
      continue;
    }
    const auto other = matching.counterpart_key(KeyMatching::before, document, key);
    const auto found = other ? line_by_key.find({*matching.counterpart_document(KeyMatching::before, document), *other})
                             : line_by_key.end();
    key_line = found == line_by_key.end() ? 0 : found->second;
    in_block = old_format == ConfigFormat::yaml && (text.contains(" |") || text.contains(" >"));
    mapping[line] =
        key_line != 0 && strip_trailing_comma(text) == strip_trailing_comma(trim(current.lines[key_line - 1]))
            ? key_line
            : 0;
  }
  return mapping;
}

}  // namespace cc
