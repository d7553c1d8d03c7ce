#include "documents/diff/abbreviate_values.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/table.h"
#include "documents/diff/diff.h"

namespace cc {
namespace {

constexpr std::size_t kDiffContextBytes = 40;

using TextPair = std::array<std::string_view, 2>;  // of the old and of the new value

bool is_within_character(std::string_view text, std::size_t at) {
  return at < text.size() && (static_cast<unsigned char>(text[at]) & 0xC0) == 0x80;
}

std::string_view truncate_at_character(std::string_view text, std::size_t size) {
  while (size > 0 && is_within_character(text, size))
    --size;
  return text.substr(0, size);
}

// A line for each chunk that is compared: a line of the value, or a word of a long line. Each line of the result has
// the bytes of its chunk, with a space for its newline, and then a mark that tells these apart.
std::string split_value_chunks(std::string_view value) {
  std::string chunks;
  while (!value.empty()) {
    std::string_view line = value.substr(0, std::min(value.find('\n'), value.size() - 1) + 1);
    value.remove_prefix(line.size());
    const std::string_view ends = line.size() > 2 * kDiffContextBytes ? " ,;&" : "";
    while (!line.empty()) {
      const std::string_view chunk = line.substr(0, std::min(line.find_first_of(ends), line.size() - 1) + 1);
      line.remove_prefix(chunk.size());
      chunks.append(chunk).append(chunk.ends_with('\n') ? "$\n" : ".\n");
      if (chunk.ends_with('\n')) chunks[chunks.size() - 3] = ' ';
    }
  }
  return chunks;
}

// Without the characters that both have at their beginning and at their end.
TextPair trim_common_ends(TextPair texts) {
  auto& [left, right] = texts;
  const std::size_t head =
      truncate_at_character(left, static_cast<std::size_t>(std::ranges::mismatch(left, right).in1 - left.begin()))
          .size();
  left.remove_prefix(head);
  right.remove_prefix(head);
  auto tail = static_cast<std::size_t>(std::mismatch(left.rbegin(), left.rend(), right.rbegin(), right.rend()).first -
                                       left.rbegin());
  while (is_within_character(left, left.size() - tail))
    --tail;
  left.remove_suffix(tail);
  right.remove_suffix(tail);
  return texts;
}

// In their order. The texts between them are equal.
std::vector<TextPair> diff_value_pair(TextPair values) {
  std::vector<TextPair> hunks;
  std::array<std::size_t, 2> begin{}, end{};
  const auto add = [&] {
    if (begin == end) return;
    hunks.push_back(trim_common_ends(
        {values[0].substr(begin[0], end[0] - begin[0]), values[1].substr(begin[1], end[1] - begin[1])}));
  };
  for_each_diff_line(split_value_chunks(values[0]), split_value_chunks(values[1]), [&](const DiffLine& chunk) {
    if (chunk.kind == DiffLine::Kind::same) add();
    if (chunk.kind != DiffLine::Kind::added) end[0] += chunk.text.size() - 1;
    if (chunk.kind != DiffLine::Kind::removed) end[1] += chunk.text.size() - 1;
    if (chunk.kind == DiffLine::Kind::same) begin = end;
  });
  add();
  return hunks;
}

// Keeps only the context of an unchanged text: the parts next to the surrounding differences, on the same lines.
std::string format_diff_context(std::string_view equal, bool follows_hunk, bool precedes_hunk) {
  const std::string_view head =
      truncate_at_character(equal, follows_hunk ? std::min(equal.find('\n'), kDiffContextBytes) : 0);
  const std::size_t near = std::max(equal.rfind('\n') + 1, equal.size() - std::min(equal.size(), kDiffContextBytes));
  const std::size_t tail = precedes_hunk ? truncate_at_character(equal, near).size() : equal.size();
  return tail <= head.size() + 1 ? std::string(equal) : fmt::format("{}…{}", head, equal.substr(tail));
}

TextPair to_text_pair(const std::optional<std::string>& before, const std::optional<std::string>& after) {
  return {before ? std::string_view(*before) : "", after ? std::string_view(*after) : ""};
}

}  // namespace

void abbreviate_values(std::optional<std::string>& before, std::optional<std::string>& after, std::size_t max_bytes) {
  const TextPair values = to_text_pair(before, after);
  const bool is_long = std::max(values[0].size(), values[1].size()) > kMaxSummaryTextBytes;
  const bool is_compared = before && after && (is_long || (values[0].contains('\n') && values[1].contains('\n')));
  std::array<std::string, 2> texts;
  std::array<std::size_t, 2> omitted{};
  const char* equal = values[0].data();
  bool is_full = false, has_dropped_hunk = false;
  for (bool is_first = true; const TextPair& hunk : is_compared ? diff_value_pair(values) : std::vector{values}) {
    const std::string context = format_diff_context({equal, hunk[0].begin()}, !std::exchange(is_first, false), true);
    equal = hunk[0].data() + hunk[0].size();
    has_dropped_hunk = is_full;
    for (std::size_t side = 0; side < 2; ++side) {
      const std::string_view excerpt = truncate_at_character(hunk[side], is_full ? 0 : max_bytes - texts[side].size());
      if (!is_full) texts[side].append(context).append(excerpt);
      omitted[side] += hunk[side].size() - excerpt.size();
    }
    is_full = is_full || std::max(texts[0].size(), texts[1].size()) >= max_bytes || omitted[0] + omitted[1] != 0;
  }
  const std::string end = format_diff_context({equal, values[0].data() + values[0].size()}, true, false);
  for (std::size_t side = 0; side < 2; ++side) {
    std::optional<std::string>& value = side == 0 ? before : after;
    if (omitted[side] != 0) {
      texts[side] += fmt::format("… ({} more changed {})", omitted[side], omitted[side] == 1 ? "byte" : "bytes");
    } else {
      texts[side] += has_dropped_hunk ? "…" : end;
    }
    if (value) value = escape_for_terminal(texts[side]);
  }
}

}  // namespace cc
