// The audit records of this node on their way to the log. They are appended to a file, so they survive a crash and the
// loss of the majority. A thread proposes them in order, and repeats that until the log has them.
//
// Each record is stored once: it has a number in its file, and the state knows the last one of each node. A file is
// deleted before records of the next one are proposed.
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
  std::string owner{};               // identity::Owner::text(); empty: the actor
  std::string forwarded_by{};        // Call::forwarded_by
  std::uint64_t release_number = 0;  // of the release that was revealed
};

class AuditJournal {
 public:
  // Begins with the records that earlier runs have left in the directory. The first append() creates the directory.
  AuditJournal(Path directory, consensus::Log& log, const Clock& clock);
  ~AuditJournal();  // goes on proposing until the first failure

  enum class FailurePolicy : unsigned char { drop, propose_from_memory };
  // Blocks until the records are on the disk. Without records it tests the disk. One thread at a time.
  Result<> append(std::span<const JournalRecord> records, FailurePolicy failure_policy);

  struct Backlog {
    std::uint64_t record_count = 0;
    SteadyTime::duration age{};  // of the oldest one
  };
  Backlog backlog() const;  // the records that the log does not have yet; thread-safe
  // Waits until there is no backlog, or the log has refused a proposal. Thread-safe.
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
  std::string open_file_ GUARDED_BY(mutex_);          // gets more records
  std::deque<Frame> frames_ GUARDED_BY(mutex_);
  std::uint64_t record_count_ GUARDED_BY(mutex_) = 0;  // in frames_
  bool proposal_failed_ GUARDED_BY(mutex_) = false;    // the last proposal has failed
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace cc::service
