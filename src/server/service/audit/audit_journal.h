// A durable queue of this node's audit records. They are appended to a local file, so they survive a crash or the loss
// of quorum. A background thread proposes them in order, and retries until they are committed.
//
// Retries create no duplicates: records are numbered within their file, and the state remembers each node's last one.
// That is sufficient because a file is deleted before any record of the next one is proposed.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <thread>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/result.h"
#include "base/system/file.h"
#include "model/types.h"
#include "store/consensus/log.h"

namespace cc::service {

struct JournalRecord {
  AuditRecord record;
  std::string quota_owner_id{};      // identity::Owner::id(); empty means the actor
  std::string forwarded_by{};        // RequestContext::forwarded_by
  std::uint64_t release_number = 0;  // the release that was revealed, if any
};

class AuditJournal {
 public:
  // Loads the records that earlier runs left in `directory`, which the first append() creates. `log` and `clock` must
  // outlive the journal.
  AuditJournal(Path directory, consensus::Log& log, const Clock& clock);
  ~AuditJournal();  // blocks until the backlog is committed or a proposal fails

  // What append() does with records that it cannot write to disk.
  enum class FailurePolicy : unsigned char { drop, propose_from_memory };
  // Blocks until the records are on disk. An empty list just tests the disk. Calls must not overlap.
  Result<> append(std::span<const JournalRecord> records, FailurePolicy failure_policy);

  struct Backlog {
    std::uint64_t record_count = 0;
    SteadyTime::duration age{};  // age of the oldest record
  };
  Backlog backlog() const;  // describes the uncommitted records; thread-safe
  // Blocks until the backlog is empty, a proposal has failed, or `timeout` passes. Thread-safe.
  void wait_until_drained(std::chrono::milliseconds timeout);

 private:
  struct Frame {
    std::string file_name, bytes;  // an encoded log::RecordAudit
    std::uint64_t record_count = 0;
    SteadyTime enqueued_at{};
  };

  void load_file(const std::string& file) REQUIRES(mutex_);
  void enqueue(Frame frame) REQUIRES(mutex_);
  bool has_finished_file() const REQUIRES(mutex_);
  void run_proposer();
  Result<> propose(const std::string& command);

  const Path directory_;
  consensus::Log& log_;
  const Clock& clock_;
  // Used only by append():
  std::uint64_t last_file_number_ = 0, last_record_number_ = 0, bytes_ = 0;
  bool needs_new_file_ = true;
  mutable Mutex mutex_;
  CondVar changed_;
  std::deque<std::string> files_ GUARDED_BY(mutex_);  // names, oldest first
  std::string open_file_ GUARDED_BY(mutex_);          // the file being appended to
  std::deque<Frame> frames_ GUARDED_BY(mutex_);
  std::uint64_t record_count_ GUARDED_BY(mutex_) = 0;  // in frames_
  bool proposal_failed_ GUARDED_BY(mutex_) = false;    // the last proposal has failed
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace cc::service
