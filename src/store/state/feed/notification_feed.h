// Reads what notifications need: the audit records of changes in commit order, and the details of those changes.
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
#include "model/changes/change.h"
#include "model/subscription.h"
#include "model/types.h"

namespace cc::state {

class ReaderPool;

// Sees only what has been committed to the state file. Thread-safe. All calls block, and fail with timeout at the
// deadline.
class NotificationFeed {
 public:
  // At most `max_connections` queries run at a time; the others wait.
  NotificationFeed(Path state_file, std::size_t max_connections);
  ~NotificationFeed();

  // Changes when a subscription is created, changed or deleted, or when a retry is requested.
  struct SubscriptionsFingerprint {
    std::uint64_t subscription_count = 0;
    Revision revision = 0;
    bool operator==(const SubscriptionsFingerprint&) const = default;
  };
  Result<SubscriptionsFingerprint> read_subscriptions_fingerprint(const Deadline& deadline) const;
  // Returns the subscriptions by name, including those of deleted scopes that have yet to send their last message.
  Result<std::vector<Subscription>> list_subscriptions(const Deadline& deadline) const;
  Result<std::vector<std::string>> list_team_applications(const std::string& team, const Deadline& deadline) const;
  // Returns, in commit order, the deliveries for which a retry was requested and the one that is currently failing.
  // Only the latter is past the subscription's position.
  Result<std::vector<NotificationDelivery>> list_pending_deliveries(const std::string& subscription_name,
                                                                    const Deadline& deadline) const;

  struct AuditBatch {
    std::vector<AuditRecord> records{};
    std::uint64_t last_id = 0;  // all records up to this id have been read
    bool caught_up = true;      // there are no further records
  };
  Result<AuditBatch> read_audit_batch(std::uint64_t after_id, std::size_t limit, const Deadline& deadline) const;
  Result<std::uint64_t> read_latest_audit_id(const Deadline& deadline) const;

  // See ClusterClock::last_audit_id_older_than().
  Result<std::uint64_t> last_audit_id_older_than(std::chrono::milliseconds age, const Deadline& deadline) const;

  // A config after and before a commit. `after` is null if the node no longer has this release, `before` if the config
  // did not exist.
  struct ConfigChange {
    ReleasePtr after{}, before{};
    bool is_secret = false;  // the config is secret now, or was in either release
  };
  Result<ConfigChange> get_config_change(const std::string& address, Revision revision, const Deadline& deadline) const;

  // Returns the change without contents and events, or nullopt if it was purged.
  Result<std::optional<Change>> find_change(ChangeNumber number, const Deadline& deadline) const;
  // Returns the content in its stored form. Returns "" if it exceeds `max_bytes`, or if the change has since been
  // published or given other edits.
  Result<std::string> get_edit_content(const Change& change, const std::string& address, std::size_t max_bytes,
                                       const Deadline& deadline) const;

 private:
  std::unique_ptr<ReaderPool> connections_;
};

}  // namespace cc::state
