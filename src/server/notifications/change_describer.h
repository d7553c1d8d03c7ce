// The details of a change that its audit record does not contain: version, comment, and changed keys of the config.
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
inline constexpr std::size_t kMaxListedTargets = 5;

// None for secret configs. All that is not clearly harmless is kRedactedValue.
struct ChangedKeyList {
  std::vector<ChangedKey> items{};
  std::size_t omitted_count = 0;
};

// What a change request would do to one config.
struct ProposedChange {
  std::string address{};
  bool is_deletion = false, is_new = false, is_secret = false;
  ChangedKeyList changed_keys{};
};

struct ChangeEvent {
  AuditRecord record{};
  // In chats and mails it stands for all records of its commit with its action (message_batch.h):
  std::size_t record_count = 1;
  std::vector<std::string> other_targets{};              // the first ones after its own
  std::size_t common_prefix_length = std::string::npos;  // number of bytes that all targets share with its own

  EmergencyInfo emergency{};
  std::string comment{};  // of the release, or the description of a new change request
  // For changes of a config, if the node still has the release:
  ReleaseNumber release_number = 0;  // 0: unknown
  std::optional<ReleaseNumber> rolled_back_from{};
  bool is_secret = false;
  ChangedKeyList changed_keys{};
  // The first configs of a change request that was opened or updated, if it still has these contents.
  std::vector<ProposedChange> proposals{};
};

// Thread-safe. It describes one change at a time, and compares contents once for all subscriptions, so that many
// receivers do not multiply memory and processor time.
class ChangeDescriber {
 public:
  // `feed` must outlive the describer. `get_keyring`: for the contents of change requests, which are stored encrypted.
  ChangeDescriber(const state::NotificationFeed& feed, std::function<Result<encryption::KeyringPtr>()> get_keyring)
      : feed_(feed), get_keyring_(std::move(get_keyring)) {}

  // Adds what the subscription may get, and removes what it may not. Comparing the keys takes some milliseconds for a
  // large config. Errors are those of reading the state file.
  Result<> describe(ChangeEvent& change, const Subscription& subscription, const Deadline& deadline) const;

 private:
  Result<> describe_release(ChangeEvent& change, const Deadline& deadline) const REQUIRES(mutex_);
  // `application`: only its configs; "": all.
  Result<> describe_change_request(ChangeEvent& change, const std::string& application, const Deadline& deadline) const
      REQUIRES(mutex_);
  Result<ProposedChange> describe_proposal(const ChangeRequest& request, const ProposedConfig& config,
                                           const Deadline& deadline) const REQUIRES(mutex_);
  Result<ChangedKeyList> compare_cached(Revision revision, const std::string& address,
                                        const std::function<Result<ChangedKeyList>()>& compare) const REQUIRES(mutex_);

  const state::NotificationFeed& feed_;
  const std::function<Result<encryption::KeyringPtr>()> get_keyring_;
  mutable Mutex mutex_;
  // The latest comparisons, by revision and key of the config.
  mutable std::map<std::pair<Revision, std::string>, ChangedKeyList> comparison_cache_ GUARDED_BY(mutex_);
};

}  // namespace cc::notifications
