// Reads the state for notifications: audit records in the order of the changes, and details of these changes. It reads
// the state file, so commits appear after they are written there. Thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "base/system/file.h"
#include "model/change_request.h"
#include "model/subscription.h"
#include "model/types.h"

namespace cc::state {

class NotificationFeed {
 public:
  // `max_connections`: maximum number of concurrent queries; others wait.
  NotificationFeed(Path state_file, std::size_t max_connections);
  ~NotificationFeed();

  // Changes when a subscription is created, changed or deleted, or when a retry is requested.
  struct SubscriptionsGeneration {
    std::uint64_t subscription_count = 0;
    Revision revision = 0;
    bool operator==(const SubscriptionsGeneration&) const = default;
  };
  Result<SubscriptionsGeneration> read_subscriptions_generation(const Deadline& deadline) const;
  // Sorted by name. Includes subscriptions of deleted scopes that have not sent their last message.
  Result<std::vector<Subscription>> list_subscriptions(const Deadline& deadline) const;
  // Deliveries for which a retry was requested, and, after the position of the subscription, the one that its receiver
  // does not accept at the moment. In the order of the changes.
  Result<std::vector<NotificationDelivery>> list_pending_deliveries(const std::string& subscription_name,
                                                                    const Deadline& deadline) const;

  struct AuditBatch {
    std::vector<AuditRecord> records{};
    std::uint64_t last_id = 0;  // all records up to this id have been read
    bool caught_up = true;      // there are no further records
  };
  Result<AuditBatch> read_audit_batch(std::uint64_t after_id, std::size_t limit, const Deadline& deadline) const;
  Result<std::uint64_t> read_latest_audit_id(const Deadline& deadline) const;  // id of an audit record

  // The highest id of audit records that are older than `age`, by the clock of the cluster
  // (store/state/cluster_clock.h).
  Result<std::uint64_t> last_audit_id_older_than(std::chrono::milliseconds age, const Deadline& deadline) const;

  // A config after and before a commit. `after` is null if the node no longer has this release, `before` if the config
  // did not exist.
  struct ConfigChange {
    ReleasePtr after{}, before{};
    bool secret = false;  // the config is secret now
  };
  Result<ConfigChange> get_config_change(const std::string& address, Revision revision, const Deadline& deadline) const;

  // Without contents and events; nothing if the node no longer has it.
  Result<std::optional<ChangeRequest>> find_change_request(std::uint64_t number, const Deadline& deadline) const;
  // As it is stored. Empty if it has more than `max_bytes` bytes, or the request is closed or has other contents by
  // now.
  Result<std::string> get_proposed_content(const ChangeRequest& request, const std::string& address,
                                           std::size_t max_bytes, const Deadline& deadline) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::state
