#include "documents/keys/shortened_values.h"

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

constexpr std::size_t kBytesAroundDifference = 40;

using TwoTexts = std::array<std::string_view, 2>;  // of the old and of the new value

bool is_within_character(std::string_view text, std::size_t at) {
  return at < text.size() && (static_cast<unsigned char>(text[at]) & 0xC0) == 0x80;
}

std::string_view first_bytes_of(std::string_view text, std::size_t size) {
  while (size > 0 && is_within_character(text, size))
    --size;
  return text.substr(0, size);
}

// A line for each piece that is compared: a line of the value, or a word of a long line. Each line of the result has
// the bytes of its piece, with a blank for its newline, and then a mark that tells these apart.
std::string pieces_of_value(std::string_view value) {
  std::string pieces;
  while (!value.empty()) {
    std::string_view line = value.substr(0, std::min(value.find('\n'), value.size() - 1) + 1);
    value.remove_prefix(line.size());
    const std::string_view ends = line.size() > 2 * kBytesAroundDifference ? " ,;&" : "";
    while (!line.empty()) {
      const std::string_view piece = line.substr(0, std::min(line.find_first_of(ends), line.size() - 1) + 1);
      line.remove_prefix(piece.size());
      pieces.append(piece).append(piece.ends_with('\n') ? "$\n" : ".\n");
      if (piece.ends_with('\n')) pieces[pieces.size() - 3] = ' ';
    }
  }
  return pieces;
}

// Without the characters that both have at their beginning and at their end.
TwoTexts differing_middle(TwoTexts texts) {
  auto& [one, other] = texts;
  const std::size_t head =
      first_bytes_of(one, static_cast<std::size_t>(std::ranges::mismatch(one, other).in1 - one.begin())).size();
  one.remove_prefix(head);
  other.remove_prefix(head);
  auto tail = static_cast<std::size_t>(std::mismatch(one.rbegin(), one.rend(), other.rbegin(), other.rend()).first -
                                       one.rbegin());
  while (is_within_character(one, one.size() - tail))
    --tail;
  one.remove_suffix(tail);
  other.remove_suffix(tail);
  return texts;
}

// In their order. The texts between them are equal.
std::vector<TwoTexts> differences_of_values(TwoTexts values) {
  std::vector<TwoTexts> differences;
  std::array<std::size_t, 2> begin{}, end{};
  const auto add = [&] {
    if (begin == end) return;
    differences.push_back(differing_middle(
        {values[0].substr(begin[0], end[0] - begin[0]), values[1].substr(begin[1], end[1] - begin[1])}));
  };
  diff_lines(pieces_of_value(values[0]), pieces_of_value(values[1]), [&](const DiffLine& piece) {
    if (piece.kind == DiffLine::Kind::same) add();
    if (piece.kind != DiffLine::Kind::added) end[0] += piece.text.size() - 1;
    if (piece.kind != DiffLine::Kind::removed) end[1] += piece.text.size() - 1;
    if (piece.kind == DiffLine::Kind::same) begin = end;
  });
  add();
  return differences;
}

// Of an equal text, what is near the difference before it and the one after it, in their lines.
std::string context_of_differences(std::string_view equal, bool follows_one, bool precedes_one) {
  const std::string_view head =
      first_bytes_of(equal, follows_one ? std::min(equal.find('\n'), kBytesAroundDifference) : 0);
  const std::size_t near =
      std::max(equal.rfind('\n') + 1, equal.size() - std::min(equal.size(), kBytesAroundDifference));
  const std::size_t tail = precedes_one ? first_bytes_of(equal, near).size() : equal.size();
  return tail <= head.size() + 1 ? std::string(equal) : fmt::format("{}…{}", head, equal.substr(tail));
}

TwoTexts whole_values(const std::optional<std::string>& before, const std::optional<std::string>& after) {
  return {before ? std::string_view(*before) : "", after ? std::string_view(*after) : ""};
}

}  // namespace

void shorten_values(std::optional<std::string>& before, std::optional<std::string>& after, std::size_t longest) {
  const TwoTexts values = whole_values(before, after);
  const bool is_long = std::max(values[0].size(), values[1].size()) > kLongestSummaryText;
  const bool is_compared = before && after && (is_long || (values[0].contains('\n') && values[1].contains('\n')));
  std::array<std::string, 2> texts;
  std::array<std::size_t, 2> left_out{};
  const char* equal = values[0].data();
  bool is_full = false, has_dropped_one = false;
  for (bool is_first = true;
       const TwoTexts& difference : is_compared ? differences_of_values(values) : std::vector{values}) {
    const std::string context =
        context_of_differences({equal, difference[0].begin()}, !std::exchange(is_first, false), true);
    equal = difference[0].data() + difference[0].size();
    has_dropped_one = is_full;
    for (std::size_t side = 0; side < 2; ++side) {
      const std::string_view shown = first_bytes_of(difference[side], is_full ? 0 : longest - texts[side].size());
      if (!is_full) texts[side].append(context).append(shown);
      left_out[side] += difference[side].size() - shown.size();
    }
    is_full = is_full || std::max(texts[0].size(), texts[1].size()) >= longest || left_out[0] + left_out[1] != 0;
  }
  const std::string end = context_of_differences({equal, values[0].data() + values[0].size()}, true, false);
  for (std::size_t side = 0; side < 2; ++side) {
    std::optional<std::string>& value = side == 0 ? before : after;
    if (left_out[side] != 0) {
      texts[side] += fmt::format("… ({} more changed {})", left_out[side], left_out[side] == 1 ? "byte" : "bytes");
    } else {
      texts[side] += has_dropped_one ? "…" : end;
    }
    if (value) value = visible(texts[side]);
  }
}

}  // namespace cc
