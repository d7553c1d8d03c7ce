#include "documents/diff/diff.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "documents/diff/common_subsequence.h"

namespace cc {
namespace {

using Kind = DiffLine::Kind;

// Returns the line at `pos`, including its newline, and moves `pos` to the next line.
std::string_view take_line(std::string_view text, std::size_t& pos) {
  const std::size_t newline = text.find('\n', pos);
  const std::size_t end = newline == std::string_view::npos ? text.size() : newline + 1;
  const std::size_t begin = std::exchange(pos, end);
  return text.substr(begin, end - begin);
}

// Each line includes its newline, so that a missing newline at the end is a difference.
std::vector<std::string_view> split_lines_keeping_newlines(std::string_view text) {
  std::vector<std::string_view> lines;
  for (std::size_t pos = 0; pos < text.size();)
    lines.push_back(take_line(text, pos));
  return lines;
}

std::string format_hunk_range(std::size_t first, std::size_t count) {
  if (count == 1) return std::to_string(first);
  return fmt::format("{},{}", count == 0 ? first - 1 : first, count);
}

}  // namespace

Diff::Diff(std::string_view before, std::string_view after) : before_(before), after_(after) {
  const std::vector<std::string_view> a = split_lines_keeping_newlines(before);
  const std::vector<std::string_view> b = split_lines_keeping_newlines(after);
  common_prefix_lines_ = static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
  std::size_t tail = 0;
  while (tail < a.size() - common_prefix_lines_ && tail < b.size() - common_prefix_lines_ &&
         a[a.size() - 1 - tail] == b[b.size() - 1 - tail])
    ++tail;

  const auto hash_middle = [&](const std::vector<std::string_view>& lines) {
    std::vector<std::size_t> hashes(lines.size() - tail - common_prefix_lines_);
    for (std::size_t i = 0; i < hashes.size(); ++i)
      hashes[i] = std::hash<std::string_view>()(lines[common_prefix_lines_ + i]);
    return hashes;
  };
  CommonElements common = find_common_subsequence(hash_middle(a), hash_middle(b), [&](std::size_t x, std::size_t y) {
    return a[common_prefix_lines_ + x] == b[common_prefix_lines_ + y];
  });
  old_unchanged_ = std::move(common.in_a);
  new_unchanged_ = std::move(common.in_b);
}

bool Diff::is_unchanged(const std::vector<bool>& unchanged_flags, std::size_t line) const {
  return line < common_prefix_lines_ || line - common_prefix_lines_ >= unchanged_flags.size() ||
         unchanged_flags[line - common_prefix_lines_];
}

std::optional<DiffLine> Diff::Cursor::next() {
  const std::string_view before = diff_->before_, after = diff_->after_;
  if (old_offset_ < before.size() && !diff_->is_unchanged(diff_->old_unchanged_, old_lines_consumed_))
    return DiffLine{.kind = Kind::removed, .text = take_line(before, old_offset_), .old_line = ++old_lines_consumed_};
  if (new_offset_ < after.size() && !diff_->is_unchanged(diff_->new_unchanged_, new_lines_consumed_))
    return DiffLine{
        .kind = Kind::added, .text = take_line(after, new_offset_), .old_line = 0, .new_line = ++new_lines_consumed_};
  if (old_offset_ == before.size() || new_offset_ == after.size()) return std::nullopt;
  take_line(after, new_offset_);
  return DiffLine{.kind = Kind::same,
                  .text = take_line(before, old_offset_),
                  .old_line = ++old_lines_consumed_,
                  .new_line = ++new_lines_consumed_};
}

void for_each_diff_line(std::string_view before, std::string_view after,
                        const std::function<void(const DiffLine&)>& visit) {
  const Diff diff(before, after);
  Diff::Cursor cursor(diff);
  while (auto line = cursor.next()) {
    if (line->text.ends_with('\n')) line->text.remove_suffix(1);
    visit(*line);
  }
}

UnifiedDiffWriter::UnifiedDiffWriter(const Diff& diff, std::string_view before_name, std::string_view after_name,
                                     std::size_t context_lines)
    : header_(fmt::format("--- {}\n+++ {}\n", before_name, after_name)),
      context_lines_(context_lines),
      cursor_(diff),
      hunk_end_(diff) {}

// Starts searching after the previous hunk; returns false if there are no more changes.
bool UnifiedDiffWriter::begin_hunk(std::string& out) {
  Diff::Cursor lookahead = cursor_;
  for (std::size_t same = 0;;) {
    const auto line = lookahead.next();
    if (!line) return false;
    if (line->kind != Kind::same) break;
    if (same == context_lines_) {
      cursor_.next();
    } else {
      ++same;
    }
  }
  // Extends the hunk while the next change is so near that the context lines would touch.
  hunk_end_ = lookahead;
  for (std::size_t same = 0; same <= 2 * context_lines_;) {
    const auto line = lookahead.next();
    if (!line) break;
    same = line->kind == Kind::same ? same + 1 : 0;
    if (same == 0) hunk_end_ = lookahead;
  }
  for (std::size_t i = 0; i < context_lines_; ++i)
    hunk_end_.next();
  out += std::exchange(header_, {});
  out += fmt::format("@@ -{} +{} @@\n",
                     format_hunk_range(cursor_.old_lines_consumed() + 1,
                                       hunk_end_.old_lines_consumed() - cursor_.old_lines_consumed()),
                     format_hunk_range(cursor_.new_lines_consumed() + 1,
                                       hunk_end_.new_lines_consumed() - cursor_.new_lines_consumed()));
  return true;
}

bool UnifiedDiffWriter::append_next_chunk(std::string& out, std::size_t min_bytes) {
  while (out.size() < min_bytes) {
    if (cursor_ == hunk_end_ && !begin_hunk(out)) return false;
    const DiffLine line = *cursor_.next();
    out += line.kind == Kind::same ? ' ' : line.kind == Kind::removed ? '-' : '+';
    out += line.text;
    if (!line.text.ends_with('\n')) out += "\n\\ No newline at end of file\n";
  }
  return true;
}

std::string format_unified_diff(std::string_view before, std::string_view after, std::string_view before_name,
                                std::string_view after_name, std::size_t context_lines) {
  const Diff diff(before, after);
  std::string out;
  UnifiedDiffWriter(diff, before_name, after_name, context_lines)
      .append_next_chunk(out, std::numeric_limits<std::size_t>::max());
  return out;
}

}  // namespace cc
