// The details of a change that its audit record does not contain: version, comment, and changed keys of the config.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "documents/keys/changed_keys.h"
#include "model/types.h"
#include "server/notifications/events.h"
#include "store/sealing/keyring.h"
#include "store/state/feed/notification_feed.h"

namespace cc::notifications {

// How many configs or other targets a message names in one list.
inline constexpr std::size_t kNamedTargets = 5;

// None for secret configs. All that is not clearly harmless is kHiddenValue.
struct ChangedKeys {
  std::vector<ChangedKey> first{};
  std::size_t more = 0;
};

// What a change request would do to one config.
struct Proposal {
  std::string key{};
  bool remove = false, is_new = false, secret = false;
  ChangedKeys keys{};
};

struct Change {
  AuditRecord record{};
  // In chats and mails it stands for all records of its commit with its action (message_batch.h):
  std::size_t count = 1;
  std::vector<std::string> other_targets{};       // the first ones after its own
  std::size_t common_prefix = std::string::npos;  // number of bytes that all targets share with its own

  Emergency emergency{};
  std::string comment{};  // of the release, or the description of a new change request
  // For changes of a config, if the node still has the release:
  Version version = 0;  // 0: unknown
  std::optional<Version> rolled_back_from{};
  bool secret = false;
  ChangedKeys keys{};
  // The first configs of a change request that was opened or updated, if it still has these contents.
  std::vector<Proposal> proposals{};
};

// Thread-safe. It describes one change at a time, and compares contents once for all subscriptions, so that many
// receivers do not multiply memory and processor time.
class ChangeDescriber {
 public:
  // `feed` must outlive the describer. `keyring`: for the contents of change requests, which are stored encrypted.
  ChangeDescriber(const state::NotificationFeed& feed, std::function<Result<sealing::KeyringPtr>()> keyring)
      : feed_(feed), keyring_(std::move(keyring)) {}

  // Adds what the subscription may get, and removes what it may not. Comparing the keys takes some milliseconds for a
  // large config. Errors are those of reading the state file.
  Result<> describe(Change& change, const Subscription& subscription, const Deadline& until) const;

 private:
  // These require: mutex_ is held
  Result<> describe_release(Change& change, const Deadline& until) const;
  // `application`: only its configs; "": all.
  Result<> describe_request(Change& change, const std::string& application, const Deadline& until) const;
  Result<Proposal> proposal_of(const ChangeRequest& request, const ProposedConfig& config, const Deadline& until) const;
  Result<ChangedKeys> compare_once(Revision revision, const std::string& key,
                                   const std::function<Result<ChangedKeys>()>& compare) const;

  const state::NotificationFeed& feed_;
  const std::function<Result<sealing::KeyringPtr>()> keyring_;
  mutable std::mutex mutex_;
  // The latest comparisons, by revision and key of the config. Guarded by mutex_.
  mutable std::map<std::pair<Revision, std::string>, ChangedKeys> compared_;
};

}  // namespace cc::notifications
