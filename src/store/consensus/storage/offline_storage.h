// A storage with its own io_context, for one call on a stopped node.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>

#include "store/consensus/log.h"
#include "store/consensus/storage/file_log_storage.h"

namespace cc::consensus {

class OfflineStorage final : LogStorage::Delegate {
 public:
  // requires: directory.prepare() was called
  explicit OfflineStorage(const LogDirectory& directory) : storage_(io_, directory) { storage_.set_delegate(*this); }
  ~OfflineStorage() override {
    storage_.close();
    while (!closed_) {
      io_.run_one();
      storage_.poll();
    }
  }
  FileLogStorage& operator*() { return storage_; }

  // FileLogStorage::append() of one entry; waits until it is done.
  Result<> append(Entry entry) {
    storage_.append({std::move(entry)});
    return wait_for_result();
  }
  // FileLogStorage::save_snapshot(); waits until it is done.
  Result<> save_snapshot(const SnapshotMetadata& metadata, std::string reference, unsigned trailing_entries) {
    storage_.save_snapshot(metadata, std::move(reference), trailing_entries);
    return wait_for_result();
  }

 private:
  Result<> wait_for_result() {
    while (!result_)
      io_.run_one();
    return *std::exchange(result_, std::nullopt);
  }
  void on_appended(Result<> result, std::chrono::nanoseconds) override { result_ = std::move(result); }
  void on_snapshot_saved(Result<> result) override { result_ = std::move(result); }
  void on_storage_closed() override { closed_ = true; }

  boost::asio::io_context io_{1};
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{io_.get_executor()};
  FileLogStorage storage_;
  std::optional<Result<>> result_;
  bool closed_ = false;
};

}  // namespace cc::consensus
