// A storage with its own uv loop, for one call on a stopped node.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "store/consensus/log.h"
#include "store/consensus/storage/errors.h"
#include "store/consensus/storage/log_files.h"

namespace cc::consensus {

class OfflineStorage final : LogStorage::Owner {
 public:
  // requires: folder.prepare() was called
  Result<> open(const LogFolder& folder) {
    if (const int error = uv_loop_init(&loop_); error != 0)
      return fail(errors::RaftLogOpenFailed{.cause = uv_strerror(error)});
    storage_.emplace(loop_, folder).set_owner(*this);
    return {};
  }
  ~OfflineStorage() override {
    if (!storage_) return;
    storage_->close();
    uv_run(&loop_, UV_RUN_DEFAULT);
    uv_loop_close(&loop_);
  }
  LogFiles& operator*() { return *storage_; }

  // LogFiles::append() of one entry; waits until it is done.
  Result<> append(Entry entry) {
    appended_.reset();
    storage_->append({std::move(entry)});
    while (!appended_)
      uv_run(&loop_, UV_RUN_ONCE);
    return *appended_;
  }
  // LogFiles::put_snapshot(); waits until it is done.
  Result<> put_snapshot(const SnapshotPoint& point, std::string reference, unsigned keep) {
    put_.reset();
    storage_->put_snapshot(point, std::move(reference), keep);
    while (!put_)
      uv_run(&loop_, UV_RUN_ONCE);
    return *put_;
  }

 private:
  void appended(Result<> how, std::chrono::nanoseconds) override { appended_ = std::move(how); }
  void snapshot_put(Result<> how) override { put_ = std::move(how); }
  void storage_closed() override {}

  uv_loop_t loop_{};
  std::optional<LogFiles> storage_;
  std::optional<Result<>> appended_, put_;
};

}  // namespace cc::consensus
