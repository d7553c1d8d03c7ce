// The log on disk: term and vote, entries in segments, and the reference to the newest snapshot. Why it is our own
// code: docs/decisions/0002.
//
// All calls except probe() are on the log thread, which runs `io` and keeps it from running out of work.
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
#include "store/consensus/storage/log_folder.h"
#include "store/consensus/storage/log_storage.h"
#include "store/consensus/storage/metadata_files.h"
#include "store/consensus/storage/segment_files.h"

namespace cc::consensus {

class LogFiles final : public LogStorage {
 public:
  LogFiles(boost::asio::io_context& io, const LogFolder& folder) : io_(io), folder_(folder), disk_(io) {}
  LogFiles(const LogFiles&) = delete;

  MemberId member() const override { return folder_.member(); }
  const Path& path() const override { return folder_.path(); }

  Result<bool> prepare() override { return folder_.prepare(); }
  Result<> bootstrap(const Members& members) override;
  Result<Loaded> load() override;
  void close() override;

  Result<> store(Term term, MemberId vote) override;
  Result<Index> committed() const override { return folder_.committed(); }
  Result<> set_committed(Index index) override { return folder_.set_committed(index); }
  void append(std::vector<Entry> entries) override;
  void truncate(Index from) override;
  void put_snapshot(const SnapshotPoint& point, std::string reference, unsigned keep) override;
  bool writing() const override { return !entries_.empty(); }
  bool putting() const override { return snapshot_.has_value(); }

  void run(std::move_only_function<void()> work, std::move_only_function<void()> done) override;
  void check() override;
  Result<> probe() const override;

 private:
  void advance();
  void close_open_segment();
  void allocate_spare();
  void write_entries();
  void end_append(Result<> how);
  void write_snapshot();
  Result<> explained(Result<> how, const Phrase& doing) const;

  boost::asio::io_context& io_;
  const LogFolder& folder_;
  DiskIo disk_;
  bool closing_ = false, files_closed_ = false, close_reported_ = false;

  std::optional<OpenSegment> open_, spare_;
  unsigned allocated_ = 0;  // number of the newest of them
  bool allocating_ = false;
  bool open_is_busy_ = false;     // it is being written or closed
  std::optional<Error> failure_;  // the end of the log is unknown, so all further appends fail

  Index next_ = 1;  // index of entries_[0]
  bool truncates_ = false;
  std::vector<Entry> entries_;
  std::chrono::steady_clock::time_point began_{};  // when the current append() started

  std::optional<SnapshotRecord> snapshot_;
  unsigned keep_ = 0;
  bool snapshot_waits_ = false;
};

}  // namespace cc::consensus
