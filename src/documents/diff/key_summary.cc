#include "documents/diff/key_summary.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "documents/diff/abbreviate_values.h"
#include "documents/diff/key_diff.h"

namespace cc {
namespace {

constexpr std::size_t kMaxChangeBytes = 4u << 20;

std::size_t total_change_bytes(const std::vector<ChangedKey>& changes) {
  std::size_t bytes = 0;
  for (const ChangedKey& change : changes)
    bytes +=
        change.key.size() + (change.before ? change.before->size() : 0) + (change.after ? change.after->size() : 0);
  return bytes;
}

}  // namespace

void KeyDiffSummarizer::add_config(std::string_view address, ConfigFormat old_format, std::string_view before,
                                   ConfigFormat new_format, std::string_view after) {
  if (change_bytes_ > kMaxChangeBytes || !budget_.try_consume(old_format, before, new_format, after)) {
    add_omitted_config();
    return;
  }
  auto changes = diff_keys(old_format, before, new_format, after).value_or(std::vector<ChangedKey>());
  change_bytes_ += total_change_bytes(changes);
  if (changes.empty() || change_bytes_ > kMaxChangeBytes) {
    add_omitted_config();
    return;
  }
  for (ChangedKey& change : changes) {
    ChangeStats& configs =
        stats_by_change_[Change(std::move(change.key), std::move(change.before), std::move(change.after))];
    ++configs.config_count;
    configs.last_address_index = addresses_.size();
  }
  addresses_.emplace_back(address);
}

KeyDiffSummary KeyDiffSummarizer::summarize(std::size_t max_keys) const {
  using Entry = std::pair<const Change, ChangeStats>;
  std::vector<const Entry*> ranked;
  ranked.reserve(stats_by_change_.size());
  for (const Entry& change : stats_by_change_)
    ranked.push_back(&change);
  const auto weight = [](const Entry* change) {
    const auto& [key, before, after] = change->first;
    return std::pair(change->second.config_count, before.has_value() && after.has_value());
  };
  std::ranges::sort(ranked, [&](const Entry* a, const Entry* b) {
    return weight(a) != weight(b) ? weight(a) > weight(b) : a->first < b->first;
  });
  ranked.resize(std::min(ranked.size(), max_keys));
  KeyDiffSummary summary{.omitted_key_count = static_cast<std::uint32_t>(stats_by_change_.size() - ranked.size()),
                         .omitted_config_count = unsummarized_count_};
  for (const Entry* const change : ranked) {
    const auto& [key, before, after] = change->first;
    KeyChangeSummary summarized{.key = escape_unprintable(key, kMaxSummaryTextBytes),
                                .before = before,
                                .after = after,
                                .config_count = change->second.config_count};
    if (summarized.config_count == 1) summarized.config_address = addresses_[change->second.last_address_index];
    abbreviate_values(summarized.before, summarized.after, kMaxSummaryTextBytes);
    summary.keys.push_back(std::move(summarized));
  }
  return summary;
}

}  // namespace cc
