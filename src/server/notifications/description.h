// The details of a change that its audit record does not contain: version, comment, and changed keys of the config.
#pragma once

#include <cstddef>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "documents/keys/changed_keys.h"
#include "model/types.h"
#include "server/notifications/events.h"
#include "store/state/feed/notification_feed.h"

namespace cc::notifications {

struct Change {
  AuditRecord record{};
  Emergency emergency{};
  // For changes of a config, if the node still has the release:
  Version version = 0;  // 0: unknown
  std::optional<Version> rolled_back_from{};
  std::string comment{};
  bool secret = false;
  // The first changed keys; none for secret configs. All that is not clearly harmless is kHiddenValue.
  std::vector<ChangedKey> keys{};
  std::size_t more_keys = 0;
};

// Thread-safe. It describes one change at a time, and compares contents once for all subscriptions, so that many
// receivers do not multiply memory and processor time.
class ChangeDescriber {
 public:
  // `feed` must outlive the describer.
  explicit ChangeDescriber(const state::NotificationFeed& feed) : feed_(feed) {}

  // `with_keys`: also compares the keys, which takes some milliseconds for a large config. Without `with_values`, all
  // values are hidden. Errors are those of reading the state file.
  Result<Change> describe(AuditRecord record, bool with_keys, bool with_values, const Deadline& until) const;

 private:
  struct Compared {
    std::vector<ChangedKey> keys{};
    std::size_t more_keys = 0;
  };
  static Compared compare(const Release& before, const Release& after);

  const state::NotificationFeed& feed_;
  mutable std::mutex mutex_;
  // The latest comparisons, by revision and key of the config. Guarded by mutex_.
  mutable std::map<std::pair<Revision, std::string>, Compared> compared_;
};

}  // namespace cc::notifications
