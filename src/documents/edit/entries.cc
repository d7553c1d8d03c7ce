#include "documents/edit/entries.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "documents/formats/line_index.h"
#include "documents/keys/key_locations.h"
#include "documents/keys/key_positions.h"

namespace cc {
namespace {

// `from`: the end of the previous value, before which nothing is a comment of this key.
std::string find_comment(const Document& document, const KeyLocation& key, std::size_t from) {
  if (document.format == ConfigFormat::json) return "";
  const std::string_view marks = document.format == ConfigFormat::properties ? "#!" : "#";
  std::vector<std::string_view> comments;
  const auto add = [&](std::string_view line) {
    line = trim(line);
    if (line.find_first_of(marks) != 0 || trim(line.substr(1)) == "---") return false;
    line = trim(line.substr(std::min(line.find_first_not_of(marks), line.size())));
    if (!line.empty()) comments.insert(comments.begin(), line);
    return true;
  };
  constexpr std::size_t kMaxLineSize = 500, kMaxLines = 20;
  const std::string_view after = document.content.substr(key.value->range.end, kMaxLineSize);
  if (const std::size_t end = after.find('\n'); end != std::string_view::npos || after.size() < kMaxLineSize)
    add(after.substr(0, end));
  std::string_view above = document.slice({std::min(from, key.begin()), key.begin()});
  for (std::size_t end = above.rfind('\n'); end != std::string_view::npos && comments.size() < kMaxLines;) {
    above = above.substr(0, end);
    end = above.rfind('\n');
    if ((end == std::string_view::npos && from != 0) || !add(above.substr(end + 1))) break;
  }
  return fmt::format("{}", fmt::join(comments, " "));
}

}  // namespace

Result<std::vector<Entry>> list_entries(ConfigFormat format, std::string_view content) {
  TRY(const Document document, parse_document(format, content));
  const IndexedDocument indexed(document);
  TRY(const FlatDocuments flat, flatten_document(document));
  std::vector<Entry> entries;
  if (flat.empty()) return entries;
  const LineIndex lines(content);
  std::string section;
  std::size_t previous_end = 0;
  for_each_key(document, KeyWalk::expanded, [&](const KeyPosition& position) {
    const DocumentNode& node = *position.value;
    const std::size_t index = position.document_index;
    if (position.depth == 0) {
      constexpr std::size_t kMaxSectionSize = 200;  // each entry has a copy
      section = fmt::format("{}", fmt::join(flat[index].profile_expressions, ", "));
      if (section.size() > kMaxSectionSize || (section.empty() && index != 0)) section = fmt::format("#{}", index + 1);
    }
    const KeyLocation* const written = indexed.find(index, position.path);
    const bool is_written = written != nullptr && written->value == &node;
    if (!node.children.empty() || position.path.empty() || (written != nullptr && !is_written)) return;
    const std::string_view value = !node.is_collection() ? node.text : node.kind == NodeKind::list ? "[]" : "{}";
    const bool is_quoted = node.style == NodeStyle::quoted && !is_key_value_format(format);
    entries.push_back({.document_index = index,
                       .section = section,
                       .key = std::string(position.path),
                       .value = std::string(value),
                       .type = to_flat_type(node.kind),
                       .needs_quotes = is_quoted && (!is_safe_unquoted_string(value) || value == "[]" || value == "{}"),
                       .is_editable = is_written && !node.is_collection(),
                       .line = lines.line_at(node.range.begin),
                       .begin = node.range.begin,
                       .end = node.range.end,
                       .comment = is_written ? find_comment(document, *written, previous_end) : ""});
    if (is_written) previous_end = node.range.end;
  });
  return entries;
}

}  // namespace cc
