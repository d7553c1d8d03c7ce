#include "server/notifications/message_batch.h"

#include <algorithm>
#include <ranges>
#include <string>
#include <utility>

namespace cc::notifications {
namespace {

constexpr std::size_t kMaxWebhooksPerBatch = 50;  // records that a run holds while it waits for its receiver

// The change with the commit and the action of the record; null if there is none.
AuditEvent* find_similar(std::vector<AuditEvent>& changes, const AuditRecord& record) {
  for (AuditEvent& change : changes | std::views::reverse) {
    if (change.record.revision != record.revision) break;
    if (change.record.action == record.action) return &change;
  }
  return nullptr;
}

void add_target(AuditEvent& change, std::string target) {
  const std::string& first_target = change.record.target;
  const auto shared = static_cast<std::size_t>(std::ranges::mismatch(first_target, target).in1 - first_target.begin());
  change.targets_common_prefix_length = std::min(change.targets_common_prefix_length, shared);
  if (++change.record_count <= kMaxChangeTargetsPerList) change.other_targets.push_back(std::move(target));
}

}  // namespace

bool MessageBatch::try_add(AuditRecord record) {
  if (max_commits_per_message_ == 1 || messages_.empty()) {
    if (messages_.size() == kMaxWebhooksPerBatch) return false;
    messages_.emplace_back();
  }
  Message& message = messages_.back();
  if (max_commits_per_message_ != 1 &&
      (message.changes.empty() || message.changes.back().record.revision != record.revision)) {
    if (commit_count_ == max_commits_per_message_) return false;
    ++commit_count_;
  }
  message.last_record_id = record.id;
  ++message.record_count;
  if (AuditEvent* const similar = find_similar(message.changes, record)) {
    add_target(*similar, std::move(record.target));
  } else {
    message.changes.push_back({.record = std::move(record)});
  }
  return true;
}

}  // namespace cc::notifications
