#include "documents/keys/same_lines.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/diff/diff.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/key_positions.h"
#include "documents/keys/pairing.h"
#include "documents/keys/text_values.h"

namespace cc {
namespace {

// A content with the last key of each line.
struct KeyedLines {
  using Key = std::pair<std::size_t, std::string>;  // with its document

  KeyedLines(Format format, std::string_view content)
      : documents(flatten_with_lines(format, content).value_or(FlatDocuments())) {
    for (const std::string_view line : split(content, '\n'))
      lines.push_back(line);
    keys.resize(lines.size() + 1);
    if (!has_flat_keys(format)) {
      add_values_of_text(format, content);
      return;
    }
    if (documents.empty()) return;
    std::map<std::size_t, std::size_t> by_last_line;
    for (std::size_t i = 0; i < documents.size(); ++i)
      if (!documents[i].lines.empty()) by_last_line.emplace(std::ranges::max(documents[i].lines), i);
    each_key(format, content, [&](const KeyPosition& at) {
      const auto document = by_last_line.lower_bound(at.line);
      if (document == by_last_line.end() || at.line >= keys.size() || at.path.size() > kLongestKey) return;
      // flatten() gives a name to a document that is a list.
      const bool is_list = at.path.starts_with('[') && documents[document->second].keys[0].key.starts_with("document[");
      keys[at.line] = {document->second, (is_list ? "document" : "") + std::string(at.path)};
    });
  }

  void add_values_of_text(Format format, std::string_view content) {
    documents.assign(1, {});
    std::map<std::string, std::size_t> counts;
    for (const TextValue& value : values_in_text(format, content)) {
      std::string key = value.parent + value.name.substr(0, kLongestKey);
      if (!is_name_of_item(key)) key += fmt::format("[{}]", counts[key]++);
      const auto next = std::ranges::upper_bound(lines, value.written.data(), {}, &std::string_view::data);
      keys[static_cast<std::size_t>(next - lines.begin())].second = key;
      documents[0].keys.push_back({std::move(key), std::string(value.value)});
    }
  }

  static constexpr std::size_t kLongestKey = 500;  // each line has a copy; those with a longer key count as text

  FlatDocuments documents;
  std::vector<std::string_view> lines{};  // from 0
  std::vector<Key> keys{};                // from 1; "" for a line without a key
};

// In JSON, a line gets a comma when a key is added after it.
std::string_view without_comma(std::string_view line) {
  return line.substr(0, line.size() - (line.ends_with(',') ? 1 : 0));
}

}  // namespace

std::vector<std::size_t> same_lines(Format old_format, std::string_view before, Format new_format,
                                    std::string_view after) {
  const KeyedLines old(old_format, before), now(new_format, after);
  std::vector<std::size_t> same(old.keys.size());
  diff_lines(before, after, [&](const DiffLine& line) {
    if (line.kind == DiffLine::Kind::same && now.keys.at(line.new_line).second.empty())
      same[line.old_line] = line.new_line;
  });
  std::map<KeyedLines::Key, std::size_t> line_of;
  std::vector<std::size_t> last_with_key(now.keys.size());  // for each line
  for (std::size_t line = 1; line < now.keys.size(); ++line) {
    line_of[now.keys[line]] = line;
    last_with_key[line] = now.keys[line].second.empty() ? last_with_key[line - 1] : line;
  }
  // With this argument it pairs only items that are more than half equal. In doubt, a comment is outdated.
  const Pairing pairing(old.documents, now.documents, [](const FlatKey&) { return false; });
  std::size_t line_of_key = 0;  // in `after`, for the last key so far
  bool in_block = false;        // a text of YAML with lines of its own, which belong to that key
  for (std::size_t line = 1; line < old.keys.size(); ++line) {
    const auto& [document, key] = old.keys[line];
    const std::string_view text = trim(old.lines[line - 1]);
    if (key.empty()) {
      if (in_block && last_with_key[same[line]] != line_of_key) same[line] = 0;
      continue;
    }
    const auto other = pairing.other_key(Pairing::before, document, key);
    const auto found =
        other ? line_of.find({*pairing.other_document(Pairing::before, document), *other}) : line_of.end();
    line_of_key = found == line_of.end() ? 0 : found->second;
    in_block = old_format == Format::yaml && (text.contains(" |") || text.contains(" >"));
    same[line] =
        line_of_key != 0 && without_comma(text) == without_comma(trim(now.lines[line_of_key - 1])) ? line_of_key : 0;
  }
  return same;
}

}  // namespace cc
