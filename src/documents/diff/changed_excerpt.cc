#include "documents/diff/changed_excerpt.h"

#include <algorithm>

#include "base/text/text.h"
#include "documents/keys/flat_keys.h"

namespace cc {
namespace {

constexpr std::size_t kNoDepth = std::string_view::npos;

std::size_t start_of_line(std::string_view text, std::size_t offset) {
  return offset == 0 ? 0 : text.rfind('\n', offset - 1) + 1;  // npos + 1 is 0
}

std::string_view line_from(std::string_view text, std::size_t start) {
  return text.substr(start, std::min(text.find('\n', start), text.size() - 1) + 1 - start);
}

// An item of a list is deeper than its key, even if both have the same indentation.
std::size_t depth_of_line(std::string_view line) {
  const std::size_t indent = line.find_first_not_of(" \r\n");
  if (indent == std::string_view::npos || line[indent] == '#') return kNoDepth;
  return 2 * indent + (line[indent] == '-' ? 1 : 0);
}

std::size_t min_depth(std::string_view lines) {
  std::size_t depth = kNoDepth;
  for (std::size_t at = 0; at < lines.size(); at += line_from(lines, at).size())
    depth = std::min(depth, depth_of_line(line_from(lines, at)));
  return depth;
}

// The equal text around an edit.
struct EditSurroundings {
  std::string_view head, tail;
  std::string parents{};  // the lines of `head` that name the maps in which the edit is
};

// Moves text out of the head and the tail until what lies between them is a run of whole entries of one map.
void widen_to_map_entries(EditSurroundings& around, std::size_t edit_depth) {
  const std::string_view head = around.head;
  std::size_t begin = head.size(), depth = edit_depth, outer_depth = kNoDepth;
  for (std::size_t at = begin; at != 0 && outer_depth != 0;) {
    at = start_of_line(head, at - 1);
    const std::string_view line = line_from(head, at);
    const std::size_t line_depth = depth_of_line(line);
    if (line_depth >= outer_depth || line_depth > edit_depth) continue;
    const bool is_in_map = begin != head.size() && depth % 2 == 0 && line_depth % 2 == 0 && trim(line).ends_with(':');
    if (is_in_map) {
      around.parents.insert(0, line);
    } else {
      around.parents.clear();
      begin = at;
      depth = line_depth;
    }
    outer_depth = line_depth;
  }
  around.head = head.substr(0, begin);
  while (!around.tail.empty() && (depth % 2 != 0 || depth_of_line(line_from(around.tail, 0)) > depth))
    around.tail.remove_prefix(line_from(around.tail, 0).size());
}

}  // namespace

std::optional<std::array<std::string, 2>> excerpt_changed_entries(ConfigFormat format, std::string_view before,
                                                                  std::string_view after) {
  if (format != ConfigFormat::yaml && !is_key_value_format(format)) return std::nullopt;
  const auto equal_head = static_cast<std::size_t>(std::ranges::mismatch(before, after).in1 - before.begin());
  EditSurroundings around{.head = before.substr(0, start_of_line(before, equal_head)), .tail = {}};
  const std::string_view old_rest = before.substr(around.head.size()), new_rest = after.substr(around.head.size());
  const auto differs = std::mismatch(old_rest.rbegin(), old_rest.rend(), new_rest.rbegin(), new_rest.rend()).first;
  around.tail = {differs.base(), old_rest.end()};
  if (!around.tail.empty()) around.tail.remove_prefix(line_from(around.tail, 0).size());
  const auto middle = [&](std::string_view text) {
    return text.substr(around.head.size(), text.size() - around.head.size() - around.tail.size());
  };
  if (format == ConfigFormat::yaml)
    widen_to_map_entries(around, std::min(min_depth(middle(before)), min_depth(middle(after))));
  return std::array{around.parents + std::string(middle(before)), around.parents + std::string(middle(after))};
}

}  // namespace cc
