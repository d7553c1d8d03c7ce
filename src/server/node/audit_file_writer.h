// Appends each audit record of the cluster to a file, as a line of JSON, for a log shipper: the setting log.audit_file.
//
// It follows the state of this node. A file in the data directory has the id of the last record that was written, so a
// restart loses none; after a crash some are written twice.
#pragma once

#include <atomic>
#include <cstdint>
#include <stop_token>
#include <string>
#include <thread>

#include "base/async/event_notifier.h"
#include "base/result.h"
#include "base/system/file.h"
#include "server/node/settings/settings.h"
#include "store/state/feed/change_feed.h"

namespace cc::node {

class AuditFileWriter {
 public:
  // `commit_notifier` is notified when the state file has new changes.
  AuditFileWriter(const Settings& settings, EventNotifier& commit_notifier);

  bool is_failing() const { return failing_; }  // the last attempt has failed; thread-safe

 private:
  void run(const std::stop_token& stop);
  Result<bool> write_next_batch();

  const std::string file_;
  const Path position_file_;
  const state::ChangeFeed feed_;
  EventNotifier& commit_notifier_;
  std::string cluster_id_;  // to which `last_written_id_` belongs
  std::uint64_t last_written_id_ = 0;
  std::atomic<bool> failing_ = false;
  std::jthread thread_;
};

}  // namespace cc::node
