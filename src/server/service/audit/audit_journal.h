// The audit records of this node on their way to the log. They are appended to a file, so they survive a crash and the
// loss of the majority. A thread proposes them in order, and repeats that until the log has them.
//
// Each record is stored once: it has a number in its file, and the state knows the last one of each node. A file is
// deleted before records of the next one are proposed.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <span>
#include <string>
#include <thread>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "model/types.h"
#include "store/consensus/log.h"

namespace cc::service {

struct JournalRecord {
  AuditRecord record;
  std::string owner{};        // identity::Owner::text(); empty: the actor
  std::string forwarded_by{};      // Call::forwarded_by
  std::uint64_t release_number = 0;  // of the release that was revealed
};

class AuditJournal {
 public:
  // Begins with the records that earlier runs have left in the folder. The first append() creates the folder.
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

  void load_file(const std::string& file);
  void enqueue(Frame frame);
  bool has_finished_file() const;
  void run_proposer();
  Result<> propose(const std::string& command);

  const Path directory_;
  consensus::Log& log_;
  const Clock& clock_;
  // Used only by append():
  std::uint64_t last_file_number_ = 0, last_record_number_ = 0, bytes_ = 0;
  bool needs_new_file_ = true;
  // Guarded by mutex_:
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::string> files_;  // names, oldest first
  std::string open_file_;          // gets more records
  std::deque<Frame> frames_;
  std::uint64_t record_count_ = 0;  // in frames_
  bool proposal_failed_ = false;       // the last proposal has failed
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace cc::service
