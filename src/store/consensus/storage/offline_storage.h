// A storage with its own io_context, for one call on a stopped node.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>

#include "store/consensus/log.h"
#include "store/consensus/storage/log_files.h"

namespace cc::consensus {

class OfflineStorage final : LogStorage::Owner {
 public:
  // requires: folder.prepare() was called
  explicit OfflineStorage(const LogFolder& folder) : storage_(io_, folder) { storage_.set_owner(*this); }
  ~OfflineStorage() override {
    storage_.close();
    while (!closed_) {
      io_.run_one();
      storage_.check();
    }
  }
  LogFiles& operator*() { return storage_; }

  // LogFiles::append() of one entry; waits until it is done.
  Result<> append(Entry entry) {
    storage_.append({std::move(entry)});
    return wait_for_result();
  }
  // LogFiles::put_snapshot(); waits until it is done.
  Result<> put_snapshot(const SnapshotPoint& point, std::string reference, unsigned keep) {
    storage_.put_snapshot(point, std::move(reference), keep);
    return wait_for_result();
  }

 private:
  Result<> wait_for_result() {
    while (!result_)
      io_.run_one();
    return *std::exchange(result_, std::nullopt);
  }
  void appended(Result<> how, std::chrono::nanoseconds) override { result_ = std::move(how); }
  void snapshot_put(Result<> how) override { result_ = std::move(how); }
  void storage_closed() override { closed_ = true; }

  boost::asio::io_context io_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{io_.get_executor()};
  LogFiles storage_;
  std::optional<Result<>> result_;
  bool closed_ = false;
};

}  // namespace cc::consensus
