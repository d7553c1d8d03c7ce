#include "server/notifications/message_batch.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>

namespace cc::notifications {
namespace {

constexpr std::size_t kWebhooksAtOnce = 50;  // records that a run holds while it waits for its receiver

// The change with the commit and the action of the record; null if there is none.
Change* find_similar(std::vector<Change>& changes, const AuditRecord& record) {
  for (Change& each : changes | std::views::reverse) {
    if (each.record.revision != record.revision) break;
    if (each.record.action == record.action) return &each;
  }
  return nullptr;
}

void add_target(Change& change, std::string target) {
  const std::string& own = change.record.target;
  const auto shared = static_cast<std::size_t>(std::ranges::mismatch(own, target).in1 - own.begin());
  change.common_prefix = std::min(change.common_prefix, shared);
  if (++change.count <= kNamedTargets) change.other_targets.push_back(std::move(target));
}

}  // namespace

bool MessageBatch::add(AuditRecord record) {
  if (max_commits_ == 1 || messages_.empty()) {
    if (messages_.size() == kWebhooksAtOnce) return false;
    messages_.emplace_back();
  }
  Message& message = messages_.back();
  if (max_commits_ != 1 && (message.changes.empty() || message.changes.back().record.revision != record.revision)) {
    if (commits_ == max_commits_) return false;
    ++commits_;
  }
  message.last = record.id;
  ++message.records;
  if (Change* const similar = find_similar(message.changes, record)) {
    add_target(*similar, std::move(record.target));
  } else {
    message.changes.push_back({.record = std::move(record)});
  }
  return true;
}

}  // namespace cc::notifications
