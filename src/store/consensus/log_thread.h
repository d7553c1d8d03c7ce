// The thread of the log: runs a Replica with the system's clock, real files and TCP. Inside this directory only.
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

  Result<> start();  // once. Returns when the log is open; fails as Log::open()

  // Any thread, after start().
  Replica& replica() { return replica_; }
  Network* network() { return network_.get(); }  // null: this node has no secret, and stays alone

 private:
  // Replica::Disk
  MemberId member_id() const override { return directory_.member_id(); }
  std::unique_ptr<LogStorage> open_log() override;
  SnapshotStore& snapshots() override { return snapshots_; }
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
  std::atomic<bool> wakeup_pending_ = false;  // a turn is asked for, and has not begun
  Replica replica_;
  std::unique_ptr<Network> network_;
  std::thread thread_;
};

}  // namespace cc::consensus
