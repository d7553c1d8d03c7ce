// Keeps a node that has lost its data from starting a new, empty cluster beside the backups of the old one. Such a
// cluster would reject all access keys, and clients use their copies only while no node answers. The node still joins a
// cluster that exists.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <stop_token>
#include <thread>

#include "base/error.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// Except for obstacle(), it is used by one thread.
class NewClusterGuard {
 public:
  // Reads the data directory, which the caller must have locked, and a local storage. Sends no requests. There is no
  // obstacle if the node has data or waits to be added, or if backup.restore_from is set. `settings` must outlive this.
  explicit NewClusterGuard(const Settings& settings);

  // Returns why the node must not form a cluster, or nullopt if it may. Thread-safe.
  std::optional<LocalizedMessage> obstacle() const;

  // If the contents of the storage are unknown, asks it on another thread until it answers. That thread calls
  // `on_no_backups` if it has no backups. The obstacle remains until release(). Call it at most once.
  void watch_storage(std::function<void()> on_no_backups);

  // Removes the obstacle, and stops asking the storage.
  void release();

 private:
  enum class Finding { no_obstacle, unknown, has_backups };
  void ask_until_answered(const std::function<void()>& on_no_backups, const std::stop_token& stop);
  void report_backups() const;

  const Settings& settings_;
  std::atomic<Finding> finding_ = Finding::no_obstacle;
  std::jthread thread_;  // uses the members above
};

}  // namespace cc::node
