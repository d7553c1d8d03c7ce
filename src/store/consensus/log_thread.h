// The log thread, which runs a Replica with the system clock, real files and TCP. Internal to this directory.
#pragma once

#include <atomic>
#include <future>
#include <memory>
#include <thread>

#include <boost/asio/io_context.hpp>

#include "store/consensus/replica.h"
#include "store/consensus/snapshot/file_snapshot_store.h"
#include "store/consensus/storage/log_directory.h"

namespace cc::consensus {

class LogThread final : Replica::Disk {
 public:
  LogThread(Options options, StateMachine& state_machine, LogCallbacks callbacks, LogDirectory directory);
  ~LogThread() override;  // stops the replica, and waits for the thread

  Result<> start();  // Call once. Blocks until the log is open, and fails like Log::open().

  // These may be called on any thread after start().
  Replica& replica() { return replica_; }
  Network* network() { return network_.get(); }  // Null without Options::secret: the node runs alone.

 private:
  // Replica::Disk
  MemberId member_id() const override { return directory_.member_id(); }
  std::unique_ptr<LogStorage> open_log() override;
  SnapshotStore& snapshot_store() override { return snapshots_; }
  Result<std::uint64_t> free_bytes() const override { return free_disk_bytes(directory_.path()); }
  Usage usage() const override {
    return {.log_bytes = directory_.log_bytes(), .snapshot_bytes = snapshots_.bytes_on_disk()};
  }

  void run(std::promise<Result<>> opened);
  Result<> open();
  void wake();

  const LogDirectory directory_;
  FileSnapshotStore snapshots_;
  const SystemClock clock_{};
  boost::asio::io_context io_{1};
  std::atomic<bool> wakeup_pending_ = false;  // A poll has been requested but has not started.
  Replica replica_;
  std::unique_ptr<Network> network_;
  std::thread thread_;
};

}  // namespace cc::consensus
