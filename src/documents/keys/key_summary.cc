#include "documents/keys/key_summary.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text/text.h"
#include "documents/formats/format.h"
#include "documents/keys/changed_keys.h"
#include "documents/keys/shortened_values.h"

namespace cc {
namespace {

constexpr std::size_t kLargestSummarized = 256u << 10, kMaxSummarizedBytes = 4u << 20;

std::size_t bytes_of_changes(const std::vector<ChangedKey>& changes) {
  std::size_t bytes = 0;
  for (const ChangedKey& each : changes)
    bytes += each.key.size() + (each.before ? each.before->size() : 0) + (each.after ? each.after->size() : 0);
  return bytes;
}

}  // namespace

void KeySummarizer::add(std::string_view address, Format old_format, std::string_view before, Format new_format,
                        std::string_view after) {
  const std::uint64_t limit = bytes_ > kMaxSummarizedBytes ? 0 : kLargestSummarized;
  const std::uint64_t old_cost = parsing_cost(old_format, before, limit),
                      new_cost = parsing_cost(new_format, after, limit);
  if (std::max(old_cost, new_cost) > limit) {
    add_other();
    return;
  }
  auto changes = changed_keys(old_format, before, new_format, after).value_or(std::vector<ChangedKey>());
  bytes_ += old_cost + new_cost + bytes_of_changes(changes);
  if (changes.empty() || bytes_ > kMaxSummarizedBytes) {
    add_other();
    return;
  }
  for (ChangedKey& each : changes) {
    Configs& configs = configs_[Change(std::move(each.key), std::move(each.before), std::move(each.after))];
    ++configs.count;
    configs.last = addresses_.size();
  }
  addresses_.emplace_back(address);
}

KeySummary KeySummarizer::result(std::size_t max_keys) const {
  using Counted = std::pair<const Change, Configs>;
  std::vector<const Counted*> all;
  all.reserve(configs_.size());
  for (const Counted& each : configs_)
    all.push_back(&each);
  const auto weight = [](const Counted* each) {
    const auto& [key, before, after] = each->first;
    return std::pair(each->second.count, before.has_value() && after.has_value());
  };
  std::ranges::sort(all, [&](const Counted* a, const Counted* b) {
    return weight(a) != weight(b) ? weight(a) > weight(b) : a->first < b->first;
  });
  all.resize(std::min(all.size(), max_keys));
  KeySummary summary{.more_keys = static_cast<std::uint32_t>(configs_.size() - all.size()),
                     .other_configs = other_configs_};
  for (const Counted* const each : all) {
    const auto& [key, before, after] = each->first;
    SummarizedKey shown{
        .key = printable(key, kLongestSummaryText), .before = before, .after = after, .configs = each->second.count};
    if (shown.configs == 1) shown.config = addresses_[each->second.last];
    shorten_values(shown.before, shown.after, kLongestSummaryText);
    summary.keys.push_back(std::move(shown));
  }
  return summary;
}

}  // namespace cc
