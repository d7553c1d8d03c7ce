// The LogStorage used in production, which keeps entries in segment files. Decision 0002 explains why it is not a
// library.
//
// Log thread only, except probe_disk(). That thread must run `io` and keep it from running out of work.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "store/consensus/storage/disk_io.h"
#include "store/consensus/storage/entry.h"
#include "store/consensus/storage/log_directory.h"
#include "store/consensus/storage/log_storage.h"
#include "store/consensus/storage/metadata_files.h"
#include "store/consensus/storage/segment_files.h"

namespace cc::consensus {

class FileLogStorage final : public LogStorage {
 public:
  // Both references must outlive this object.
  FileLogStorage(boost::asio::io_context& io, const LogDirectory& directory)
      : io_(io), directory_(directory), disk_(io) {}
  FileLogStorage(const FileLogStorage&) = delete;

  MemberId member_id() const override { return directory_.member_id(); }
  const Path& path() const override { return directory_.path(); }

  Result<bool> recover_if_exists() override { return directory_.recover_if_exists(); }
  Result<> bootstrap(const MemberList& members) override;
  Result<LoadResult> load() override;
  void close() override;

  Result<> save_vote(Term term, MemberId voted_for) override;
  Result<Index> read_commit_index() const override { return directory_.read_commit_index(); }
  Result<> save_commit_index(Index index) override { return directory_.save_commit_index(index); }
  void append(std::vector<Entry> entries) override;
  void truncate(Index from_index) override;
  void save_snapshot(const SnapshotMetadata& metadata, std::string encoded_reference,
                     unsigned trailing_entries) override;
  bool is_appending() const override { return !pending_entries_.empty(); }
  bool is_saving_snapshot() const override { return snapshot_.has_value(); }

  void run_in_background(std::move_only_function<void()> work, std::move_only_function<void()> on_done) override;
  void poll() override;
  Result<> probe_disk() const override;

 private:
  void start_pending_work();
  void close_open_segment();
  void allocate_spare_segment();
  void write_entries();
  void finish_append(Result<> result);
  void write_snapshot();
  Result<> add_error_context(Result<> result, const LocalizedMessage& operation) const;

  boost::asio::io_context& io_;
  const LogDirectory& directory_;
  DiskIo disk_;
  bool closing_ = false, files_closed_ = false, close_reported_ = false;

  std::optional<OpenSegment> open_segment_, spare_segment_;
  unsigned last_segment_number_ = 0;  // The N of the latest "open-N" file.
  bool allocating_ = false;
  bool segment_busy_ = false;     // The open segment is being written or closed.
  std::optional<Error> failure_;  // the end of the log is unknown, so all further appends fail

  Index next_index_ = 1;  // index of pending_entries_[0]
  bool truncate_pending_ = false;
  std::vector<Entry> pending_entries_;
  std::chrono::steady_clock::time_point append_started_at_{};  // when the current append() started

  std::optional<SnapshotRecord> snapshot_;
  unsigned trailing_entries_ = 0;
  bool snapshot_pending_ = false;
};

}  // namespace cc::consensus
