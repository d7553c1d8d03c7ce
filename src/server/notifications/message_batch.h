// Divides audit records into messages. A commit is never divided for a chat, and its size does not matter for memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "model/types.h"
#include "server/notifications/change_describer.h"

namespace cc::notifications {

struct Message {
  std::vector<ChangeEvent> changes{};  // one for each commit and action, in the order of their first records
  std::uint64_t last_record_id = 0;    // id of its last audit record
  std::uint64_t record_count = 0;
};

// The messages that a receiver gets next: one for a chat, several for a webhook.
class MessageBatch {
 public:
  // `max_commits`: see MessageLimits.
  explicit MessageBatch(std::size_t max_commits) : max_commits_(max_commits) {}

  // Returns false, and adds nothing, if the record belongs to the next batch. requires: ascending ids
  bool try_add(AuditRecord record);
  std::vector<Message>& messages() { return messages_; }

 private:
  std::size_t max_commits_;
  std::size_t commit_count_ = 0;
  std::vector<Message> messages_;
};

}  // namespace cc::notifications
