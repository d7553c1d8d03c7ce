#include "documents/diff/merge.h"

#include <algorithm>
#include <cstddef>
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

}  // namespace

std::optional<std::string> merge_lines(std::string_view base, std::string_view left, std::string_view right,
                                       CompetingInsertions insertions) {
  std::vector<Replacement> replacements;
  add_replacements(base, left, replacements);
  add_replacements(base, right, replacements);
  std::ranges::sort(replacements);
  const std::string_view newline = left.contains("\r\n") ? "\r\n" : "\n";
  std::string merged;
  const Replacement* previous = nullptr;
  std::size_t offset = 0;
  for (const Replacement& next : replacements) {
    if (previous != nullptr && next == *previous) continue;
    const bool competes = previous != nullptr && previous->begin == next.end;
    if (next.begin < offset || (competes && insertions == CompetingInsertions::conflict)) return std::nullopt;
    merged.append(base.substr(offset, next.begin - offset));
    if (!merged.empty() && !merged.ends_with('\n') && !next.text.empty()) merged += newline;
    merged.append(next.text);
    offset = next.end;
    previous = &next;
  }
  return merged.append(base.substr(offset));
}

}  // namespace cc
