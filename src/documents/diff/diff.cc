#include "documents/diff/diff.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <map>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace cc {
namespace {

// Above either limit, the middle of the two texts is treated as one replacement: such a diff is too long to read and
// too slow to compute.
constexpr std::int64_t kMaxDifferences = 2000;
constexpr std::int64_t kMaxSteps = 20'000'000;

using Kind = DiffLine::Kind;

// Each line includes its newline, so that a missing newline at the end is a difference.
std::vector<std::string_view> lines_of(std::string_view text) {
  std::vector<std::string_view> lines;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t newline = text.find('\n', at);
    const std::size_t end = newline == std::string_view::npos ? text.size() : newline + 1;
    lines.push_back(text.substr(at, end - at));
    at = end;
  }
  return lines;
}

// The unchanged lines of two number sequences, found by Myers' greedy algorithm: `false` means removed (in a) or
// added (in b).
struct Kept {
  std::vector<bool> in_a, in_b;
};

Kept longest_common(const std::vector<std::uint32_t>& a, const std::vector<std::uint32_t>& b) {
  const auto n = static_cast<std::int64_t>(a.size());
  const auto m = static_cast<std::int64_t>(b.size());
  Kept kept{std::vector<bool>(a.size()), std::vector<bool>(b.size())};
  const std::int64_t max = std::min(n + m, kMaxDifferences);
  const auto same = [&](std::int64_t x, std::int64_t y) {
    return a[static_cast<std::size_t>(x)] == b[static_cast<std::size_t>(y)];
  };

  // reached[d] holds, for k = -d, -d+2 … d, the furthest position in a of a path with d differences on diagonal k.
  std::vector<std::vector<std::int32_t>> reached;
  const auto x_of = [&](std::int64_t d, std::int64_t k) -> std::int64_t {
    return reached[static_cast<std::size_t>(d)][static_cast<std::size_t>((k + d) / 2)];
  };
  const auto goes_down = [&](std::int64_t d, std::int64_t k) {  // from diagonal k + 1, adding a line of b
    return k == -d || (k != d && x_of(d - 1, k - 1) < x_of(d - 1, k + 1));
  };
  std::int64_t steps = 0;
  bool found = false;
  for (std::int64_t d = 0; d <= max && !found; ++d) {
    std::vector<std::int32_t> row(static_cast<std::size_t>(d) + 1);
    for (std::int64_t k = -d; k <= d; k += 2) {
      std::int64_t x = 0;
      if (d > 0) x = goes_down(d, k) ? x_of(d - 1, k + 1) : x_of(d - 1, k - 1) + 1;
      while (x < n && x - k < m && same(x, x - k)) {
        ++x;
        ++steps;
      }
      row[static_cast<std::size_t>((k + d) / 2)] = static_cast<std::int32_t>(x);
      if (k == n - m && x >= n) {
        found = true;
        break;
      }
    }
    steps += d;
    reached.push_back(std::move(row));
    if (steps > kMaxSteps) break;
  }
  if (!found) return kept;

  std::int64_t x = n;
  std::int64_t y = m;
  for (std::int64_t d = static_cast<std::int64_t>(reached.size()) - 1; d >= 0; --d) {
    const std::int64_t k = x - y;
    std::int64_t from_x = 0;
    std::int64_t from_y = 0;
    bool down = false;
    if (d > 0) {
      down = goes_down(d, k);
      from_x = down ? x_of(d - 1, k + 1) : x_of(d - 1, k - 1);
      from_y = from_x - (down ? k + 1 : k - 1);
    }
    const std::int64_t snake_x = d == 0 ? 0 : from_x + (down ? 0 : 1);
    while (x > snake_x) {
      --x, --y;
      kept.in_a[static_cast<std::size_t>(x)] = true;
      kept.in_b[static_cast<std::size_t>(y)] = true;
    }
    x = from_x;
    y = from_y;
  }
  return kept;
}

std::string range(std::size_t first, std::size_t count) {
  if (count == 1) return std::to_string(first);
  return fmt::format("{},{}", count == 0 ? first - 1 : first, count);
}

// Returns the line at `at`, including its newline, and moves `at` to the next line.
std::string_view take_line(std::string_view text, std::size_t& at) {
  const std::size_t newline = text.find('\n', at);
  const std::size_t end = newline == std::string_view::npos ? text.size() : newline + 1;
  const std::size_t begin = std::exchange(at, end);
  return text.substr(begin, end - begin);
}

}  // namespace

Diff::Diff(std::string_view before, std::string_view after) : before_(before), after_(after) {
  const std::vector<std::string_view> a = lines_of(before);
  const std::vector<std::string_view> b = lines_of(after);
  while (head_ < a.size() && head_ < b.size() && a[head_] == b[head_])
    ++head_;
  std::size_t tail = 0;
  while (tail < a.size() - head_ && tail < b.size() - head_ && a[a.size() - 1 - tail] == b[b.size() - 1 - tail])
    ++tail;

  // Lines as numbers. An ordered map, because a hash map could be made slow by chosen lines.
  std::map<std::string_view, std::uint32_t> numbers;
  const auto number = [&](const std::vector<std::string_view>& lines) {
    std::vector<std::uint32_t> out;
    for (std::size_t i = head_; i < lines.size() - tail; ++i) {
      out.push_back(numbers.try_emplace(lines[i], static_cast<std::uint32_t>(numbers.size())).first->second);
    }
    return out;
  };
  const std::vector<std::uint32_t> middle_a = number(a);
  const std::vector<std::uint32_t> middle_b = number(b);
  Kept kept = longest_common(middle_a, middle_b);
  in_old_ = std::move(kept.in_a);
  in_new_ = std::move(kept.in_b);
}

bool Diff::keeps(const std::vector<bool>& middle, std::size_t line) const {
  return line < head_ || line - head_ >= middle.size() || middle[line - head_];
}

std::optional<DiffLine> Diff::Cursor::next() {
  const std::string_view before = diff_->before_, after = diff_->after_;
  if (old_at_ < before.size() && !diff_->keeps(diff_->in_old_, old_lines_))
    return DiffLine{.kind = Kind::removed, .text = take_line(before, old_at_), .old_line = ++old_lines_};
  if (new_at_ < after.size() && !diff_->keeps(diff_->in_new_, new_lines_))
    return DiffLine{.kind = Kind::added, .text = take_line(after, new_at_), .old_line = 0, .new_line = ++new_lines_};
  if (old_at_ == before.size() || new_at_ == after.size()) return std::nullopt;
  take_line(after, new_at_);
  return DiffLine{
      .kind = Kind::same, .text = take_line(before, old_at_), .old_line = ++old_lines_, .new_line = ++new_lines_};
}

void diff_lines(std::string_view before, std::string_view after, const std::function<void(const DiffLine&)>& each) {
  const Diff diff(before, after);
  Diff::Cursor at(diff);
  while (auto line = at.next()) {
    if (line->text.ends_with('\n')) line->text.remove_suffix(1);
    each(*line);
  }
}

UnifiedDiff::UnifiedDiff(const Diff& diff, std::string_view before_name, std::string_view after_name,
                         std::size_t context)
    : head_(fmt::format("--- {}\n+++ {}\n", before_name, after_name)), context_(context), at_(diff), end_(diff) {}

// Starts searching after the previous hunk; returns false if there are no more changes.
bool UnifiedDiff::begin_hunk(std::string& out) {
  Diff::Cursor look = at_;
  for (std::size_t same = 0;;) {
    const auto line = look.next();
    if (!line) return false;
    if (line->kind != Kind::same) break;
    if (same == context_) {
      at_.next();
    } else {
      ++same;
    }
  }
  // Extends the hunk while the next change is so near that the context lines would touch.
  end_ = look;
  for (std::size_t same = 0; same <= 2 * context_;) {
    const auto line = look.next();
    if (!line) break;
    same = line->kind == Kind::same ? same + 1 : 0;
    if (same == 0) end_ = look;
  }
  for (std::size_t i = 0; i < context_; ++i)
    end_.next();
  out += std::exchange(head_, {});
  out += fmt::format("@@ -{} +{} @@\n", range(at_.old_lines() + 1, end_.old_lines() - at_.old_lines()),
                     range(at_.new_lines() + 1, end_.new_lines() - at_.new_lines()));
  return true;
}

bool UnifiedDiff::next(std::string& out, std::size_t enough) {
  while (out.size() < enough) {
    if (at_ == end_ && !begin_hunk(out)) return false;
    const DiffLine line = *at_.next();
    out += line.kind == Kind::same ? ' ' : line.kind == Kind::removed ? '-' : '+';
    out += line.text;
    if (!line.text.ends_with('\n')) out += "\n\\ No newline at end of file\n";
  }
  return true;
}

std::string unified_diff(std::string_view before, std::string_view after, std::string_view before_name,
                         std::string_view after_name, std::size_t context) {
  const Diff diff(before, after);
  std::string out;
  UnifiedDiff(diff, before_name, after_name, context).next(out, std::numeric_limits<std::size_t>::max());
  return out;
}

}  // namespace cc
