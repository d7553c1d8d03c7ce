// A SnapshotStore that keeps one file per snapshot beside the log. Files are streamed, so they need not fit in memory.
#pragma once

#include <chrono>
#include <cstdint>
#include <stop_token>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/log.h"
#include "store/consensus/snapshot/snapshot_store.h"

namespace cc::consensus {

class FileSnapshotStore final : public SnapshotStore {
 public:
  // write() and verify() end early, with `unavailable`, once `stop` is requested.
  FileSnapshotStore(const Path& log_directory, std::uint64_t min_free_bytes, std::stop_token stop = {});

  Result<> initialize() const override;  // also creates the directory
  void on_loaded(const SnapshotReference& reference) override { latest_index_ = reference.last_applied.index; }
  Path file_path(const SnapshotReference& reference) const override { return file_path(reference.last_applied.index); }
  Result<> verify(const Path& file, const SnapshotReference& reference) const override;
  Result<> check_free_space(std::uint64_t required_bytes) const override;
  void on_committed(const SnapshotReference& reference) override;

  bool can_start_snapshot(std::uint64_t size_bytes) override;
  Result<SnapshotReference> write(StateMachine::Snapshot& snapshot) const override;
  void on_snapshot_failed(const Error& error) override;
  void reset_backoff() override { retry_at_ = {}; }

  Path make_download_path() override;
  Result<> commit_download(const Path& download_path, const SnapshotReference& reference) override;
  void remove_download(const Path& download_path) override;

  const Path& directory() const { return directory_; }
  std::uint64_t bytes_on_disk() const noexcept;

 private:
  Path file_path(Index index) const;

  const Path directory_;
  const std::uint64_t min_free_bytes_;
  const std::stop_token stop_;
  Index latest_index_ = 0;         // The latest snapshot that the log refers to.
  std::uint64_t fetch_count_ = 0;  // number of fetched files
  std::chrono::steady_clock::time_point retry_at_{};
  std::chrono::seconds backoff_;
};

}  // namespace cc::consensus
