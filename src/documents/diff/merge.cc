#include "documents/diff/merge.h"

#include <algorithm>
#include <cstddef>
#include <expected>
#include <iterator>
#include <utility>
#include <vector>

#include "documents/diff/diff.h"

namespace cc {
namespace {

// Replaces the bytes of the base from `begin` to `end`, which are whole lines.
struct Replacement {
  std::size_t begin = 0, end = 0;
  std::string text{};
  auto operator<=>(const Replacement&) const = default;
};

void add_replacements(std::string_view base, std::string_view side, std::vector<Replacement>& out) {
  const Diff diff(base, side);
  Diff::Cursor cursor(diff);
  std::size_t offset = 0;
  bool is_open = false;
  while (const std::optional<DiffLine> line = cursor.next()) {
    const bool differs = line->kind != DiffLine::Kind::same;
    if (differs && !is_open) out.push_back({.begin = offset, .end = offset});
    is_open = differs;
    if (line->kind == DiffLine::Kind::added) {
      out.back().text += line->text;
    } else {
      offset += line->text.size();
      if (differs) out.back().end = offset;
    }
  }
}

// Returns true if the other side has inserted the same lines, beside a line that it has changed.
bool is_part_of(const Replacement& insertion, const Replacement& other) {
  if (insertion.begin != insertion.end || other.begin == other.end) return false;
  return (other.begin == insertion.end && other.text.starts_with(insertion.text)) ||
         (other.end == insertion.begin && ("\n" + other.text).ends_with("\n" + insertion.text));
}

// Fails with the offset of the conflict in `base`.
// requires: each line ends with a newline
std::expected<std::string, std::size_t> apply_replacements(std::string_view base, std::string_view left,
                                                           std::string_view right, CompetingInsertions insertions) {
  std::vector<Replacement> replacements;
  add_replacements(base, left, replacements);
  add_replacements(base, right, replacements);
  std::ranges::sort(replacements);
  std::string merged;
  const Replacement* previous = nullptr;
  std::size_t offset = 0;
  for (const Replacement& next : replacements) {
    if (previous != nullptr && (next == *previous || is_part_of(next, *previous))) continue;
    if (&next != &replacements.back() && is_part_of(next, *std::next(&next))) continue;
    const bool competes = previous != nullptr && previous->begin == next.end;
    if (next.begin < offset || (competes && insertions == CompetingInsertions::conflict))
      return std::unexpected(next.begin);
    merged.append(base.substr(offset, next.begin - offset));
    merged.append(next.text);
    offset = next.end;
    previous = &next;
  }
  return merged.append(base.substr(offset));
}

bool lacks_final_newline(std::string_view text) {
  return !text.empty() && !text.ends_with('\n');
}

// The final newline is merged by itself. Otherwise, to append a line would also change the one before it.
std::expected<std::string, std::size_t> merge_texts(std::string_view base, std::string_view left,
                                                    std::string_view right, CompetingInsertions insertions) {
  const std::string_view newline = left.contains("\r\n") || right.contains("\r\n") ? "\r\n" : "\n";
  const auto terminate = [&](std::string_view text) {
    return std::string(text).append(lacks_final_newline(text) ? newline : "");
  };
  auto merged = apply_replacements(terminate(base), terminate(left), terminate(right), insertions);
  const bool is_unterminated =
      lacks_final_newline(lacks_final_newline(left) != lacks_final_newline(base) ? left : right);
  if (merged && is_unterminated && merged->ends_with(newline)) merged->resize(merged->size() - newline.size());
  return merged;
}

}  // namespace

std::optional<std::string> merge_lines(std::string_view base, std::string_view left, std::string_view right,
                                       CompetingInsertions insertions) {
  auto merged = merge_texts(base, left, right, insertions);
  return merged ? std::optional(*std::move(merged)) : std::nullopt;
}

std::size_t find_conflicting_line(std::string_view base, std::string_view left, std::string_view right,
                                  CompetingInsertions insertions) {
  const auto merged = merge_texts(base, left, right, insertions);
  return merged ? 0 : 1 + static_cast<std::size_t>(std::ranges::count(base.substr(0, merged.error()), '\n'));
}

}  // namespace cc
