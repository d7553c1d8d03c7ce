// Groups audit records into messages. For chats, a commit is never split, and memory use does not grow with its size.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "model/types.h"
#include "server/notifications/change_describer.h"

namespace cc::notifications {

struct Message {
  std::vector<AuditEvent> changes{};  // one for each commit and action, in the order of their first records
  std::uint64_t last_record_id = 0;   // id of its last audit record
  std::uint64_t record_count = 0;
};

// The messages that a receiver gets next: one for a chat, several for a webhook.
class MessageBatch {
 public:
  // `max_commits_per_message` is MessageLimits::max_commits_per_message.
  explicit MessageBatch(std::size_t max_commits_per_message) : max_commits_per_message_(max_commits_per_message) {}

  // Returns false, adding nothing, if the record belongs in the next batch. Records must be added in ID order.
  bool try_add(AuditRecord record);
  std::vector<Message>& messages() { return messages_; }

 private:
  std::size_t max_commits_per_message_;
  std::size_t commit_count_ = 0;
  std::vector<Message> messages_;
};

}  // namespace cc::notifications
