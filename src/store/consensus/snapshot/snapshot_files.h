// Snapshots of the state machine. Each is a file beside the log, written and read in pieces whatever its size.
#pragma once

#include <chrono>
#include <cstdint>
#include <stop_token>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/log.h"
#include "store/consensus/snapshot/snapshot_store.h"

namespace cc::consensus {

class SnapshotFiles final : public SnapshotStore {
 public:
  // write() and verify() end early, with `unavailable`, once `stop` is requested.
  SnapshotFiles(const Path& log_folder, std::uint64_t min_free_disk, std::stop_token stop = {});

  Result<> prepare() const override;  // also creates the folder
  void found(const SnapshotReference& reference) override { last_ = reference.applied.index; }
  Path file(const SnapshotReference& reference) const override { return file(reference.applied.index); }
  Result<> verify(const Path& file, const SnapshotReference& reference) const override;
  Result<> check_free_space(std::uint64_t bytes) const override;
  void done(const SnapshotReference& reference) override;

  bool may_begin(std::uint64_t bytes) override;
  Result<SnapshotReference> write(StateMachine::Snapshot& snapshot) const override;
  void failed(const Error& why) override;
  void reset_delay() override { not_before_ = {}; }

  Path file_to_fetch() override;
  Result<> keep_fetched(const Path& fetched, const SnapshotReference& reference) override;
  void remove_fetched(const Path& fetched) override;

  const Path& folder() const { return folder_; }
  std::uint64_t bytes_on_disk() const noexcept;

 private:
  Path file(Index index) const;

  const Path folder_;
  const std::uint64_t min_free_disk_;
  const std::stop_token stop_;
  Index last_ = 0;             // of the newest snapshot that the log has
  std::uint64_t fetches_ = 0;  // number of fetched files
  std::chrono::steady_clock::time_point not_before_{};
  std::chrono::seconds delay_;
};

}  // namespace cc::consensus
