// Looks up the details of a change that its audit record lacks: the release number, the comment and the changed keys.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/async/deadline.h"
#include "base/mutex.h"
#include "base/result.h"
#include "documents/diff/key_diff.h"
#include "model/types.h"
#include "server/notifications/events.h"
#include "store/encryption/keyring.h"
#include "store/state/feed/notification_feed.h"

namespace cc::notifications {

// How many configs or other targets a message names in one list.
inline constexpr std::size_t kMaxChangeTargetsPerList = 5;

// Empty for secret configs. Anything that is not clearly harmless is replaced by kRedactedValue.
struct ChangedKeyList {
  std::vector<ChangedKey> items{};
  std::size_t omitted_count = 0;
};

// What an open change would do to one config.
struct ProposedChange {
  std::string address{};
  bool is_deletion = false, is_new = false, is_secret = false;
  ChangedKeyList changed_keys{};
};

struct AuditEvent {
  AuditRecord record{};
  // In chats and mails, one event represents all records with the same commit and action (see message_batch.h).
  std::size_t record_count = 1;
  std::vector<std::string> other_targets{};                      // the first few besides record.target
  std::size_t targets_common_prefix_length = std::string::npos;  // in bytes, across all targets

  EmergencyInfo emergency{};
  std::string comment{};  // of the release, or the description of a new change
  // For changes of a config, if the node still has the release:
  ReleaseNumber release_number = 0;  // 0: unknown
  std::optional<ReleaseNumber> rolled_back_from{};
  bool is_secret = false;
  ChangedKeyList changed_keys{};
  // The first configs of a change that was opened or updated, if it still has these contents.
  std::vector<ProposedChange> proposals{};
  std::string refusal_reason{};  // For a stop, what the instance has said, if the subscription may see that.
};

// Returns the reason that an instance gave for the change's stop, or "" if the subscription may not see it.
using RefusalReasonReader =
    std::function<std::string(const encryption::Keyring* keyring, const Change&, const Subscription&)>;

// Thread-safe. It describes one change at a time, and compares contents once for all subscriptions, so that many
// receivers do not multiply memory and processor time.
class ChangeDescriber {
 public:
  // `feed` must outlive this object. `get_keyring` is needed to decrypt the contents of open changes.
  ChangeDescriber(const state::NotificationFeed& feed, std::function<Result<encryption::KeyringPtr>()> get_keyring,
                  RefusalReasonReader read_refusal_reason)
      : feed_(feed), get_keyring_(std::move(get_keyring)), read_refusal_reason_(std::move(read_refusal_reason)) {}

  // Adds the details that the subscription may see, and removes those that it may not. Blocks, for some milliseconds
  // with a large config. Fails if the state file cannot be read.
  Result<> populate_details(AuditEvent& change, const Subscription& subscription, const Deadline& deadline) const;

 private:
  Result<> describe_release(AuditEvent& change, const Deadline& deadline) const REQUIRES(mutex_);
  Result<> describe_open_change(AuditEvent& change, const Deadline& deadline) const REQUIRES(mutex_);
  Result<> describe_refusal(AuditEvent& change, const Subscription& subscription, const Deadline& deadline) const;
  Result<ProposedChange> describe_proposal(const Change& change, const Edit& edit, const Deadline& deadline) const
      REQUIRES(mutex_);
  Result<ChangedKeyList> compare_cached(Revision revision, const std::string& address,
                                        const std::function<Result<ChangedKeyList>()>& compare) const REQUIRES(mutex_);

  const state::NotificationFeed& feed_;
  const std::function<Result<encryption::KeyringPtr>()> get_keyring_;
  const RefusalReasonReader read_refusal_reason_;
  mutable Mutex mutex_;
  // Recent comparisons, keyed by revision and config address.
  mutable std::map<std::pair<Revision, std::string>, ChangedKeyList> comparison_cache_ GUARDED_BY(mutex_);
};

}  // namespace cc::notifications
