// A blocking wrapper around FileLogStorage, for one-off operations on a stopped node. Not thread-safe.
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
  // `directory` must outlive this object, and its recover() must have been called.
  explicit OfflineStorage(const LogDirectory& directory) : storage_(io_, directory) { storage_.set_delegate(*this); }
  ~OfflineStorage() override {
    storage_.close();
    while (!closed_) {
      io_.run_one();
      storage_.poll();
    }
  }
  FileLogStorage& operator*() { return storage_; }

  // Both block until the write is durable.
  Result<> append(Entry entry) {
    storage_.append({std::move(entry)});
    return wait_for_result();
  }
  Result<> save_snapshot(const SnapshotMetadata& metadata, std::string encoded_reference, unsigned trailing_entries) {
    storage_.save_snapshot(metadata, std::move(encoded_reference), trailing_entries);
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
