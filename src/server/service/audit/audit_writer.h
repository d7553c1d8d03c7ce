// Makes the audit records of events that do not change the state, and passes them to the journal. It keeps one caller
// from filling the audit log. See docs/decisions/0069-the-audit-log-cannot-be-avoided.md.
//
// Reveals, logins and other successes are lasting records, and are never dropped. Each owner has a budget for them.
// When it repeats them often, equal ones are counted in one record for ten minutes.
//
// Refusals are written a few times per second. Equal ones are one record with a count. After 100 records of one owner,
// those with different targets are combined, too. Beyond AuditLimits::max_rejections_per_flush only their number is
// kept ("… and 2300 more"). Unauthenticated clients get 1/20 of that in addition, and one record for each address with
// wrong credentials.
//
// Records may contain untrusted text. It is escaped and shortened here. All members are thread-safe; only flush()
// blocks.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "base/result.h"
#include "base/system/file.h"
#include "model/audit_action.h"
#include "model/types.h"
#include "server/service/audit/audit_journal.h"
#include "server/service/audit/record_reveals.h"
#include "store/consensus/log.h"

namespace cc::service {

struct AuditLimits {
  std::chrono::milliseconds flush_interval{200};  // between two writes of records for which no request waits
  std::size_t max_rejections_per_flush = 500;     // records in one such write
  std::uint64_t max_backlog_records = 200'000;    // with so many records in the journal, reveals are refused
  std::uint64_t owner_burst_records = 50'000;     // lasting records of one owner at once; then five per second
  std::uint64_t repeat_burst_records = 1000;      // of them, for events that equal a recent one; then one per minute
};

class AuditWriter {
 public:
  // `directory`: of the journal.
  AuditWriter(Path directory, consensus::Log& log, const Clock& clock, AuditLimits limits = {});
  ~AuditWriter();  // writes the remaining records

  // `owner` and `forwarded_by` as in JournalRecord.
  void record(AuditRecord record, std::string owner = {}, std::string forwarded_by = {});
  // Makes a record like `prototype` for each reveal. Calls `on_done` once, on any thread: see record_reveals().
  using DoneCallback = std::move_only_function<void(Result<>)>;
  void record_durably(const JournalRecord& prototype, const std::vector<SecretReveal>& reveals, DoneCallback on_done);

  // For changes, whose records the state writes. `exhausted` if the owner has used up its budget.
  Result<> check_budget(const std::string& owner) const;
  void charge_budget(const std::string& owner, std::uint64_t record_count);

  struct Stats {
    std::map<std::string, std::uint64_t> logins_by_outcome;  // by outcome, with the names of the audit records
    std::uint64_t denial_count = 0;                          // number of requests with permission_denied
  };
  Stats stats() const;  // since the start of this node
  struct Status {
    std::uint64_t backlog_records = 0;  // records
    bool is_disk_failing = false;       // or hangs
    bool is_log_lagging = false;        // the backlog is full, or older than a minute
  };
  Status status() const;
  void flush();  // proposes all records and waits a limited time; for tests and shutdown

 private:
  // A token bucket for each owner. One that is not empty can be overdrawn, so a request is never too large for it.
  class TokenBuckets {
   public:
    TokenBuckets(std::uint64_t capacity, SteadyTime::duration refill_interval)
        : capacity_(capacity), refill_interval_(refill_interval) {}
    SteadyTime::duration retry_delay(const std::string& owner, SteadyTime now) const;  // zero if it is not empty
    void consume(const std::string& owner, std::uint64_t tokens, SteadyTime now);

   private:
    std::uint64_t capacity_;
    SteadyTime::duration refill_interval_;  // of one token
    std::unordered_map<std::string, SteadyTime> full_at_;
  };
  struct RejectionBatch {
    std::vector<JournalRecord> records;
    std::unordered_map<std::string, std::size_t> index;           // in `records`, by what makes refusals equal
    std::unordered_map<std::string, std::size_t> count_by_owner;  // number of records, by known owner
    std::size_t anonymous_count = 0;                              // number of records of unauthenticated clients
    std::uint64_t dropped_count = 0, dropped_anonymous_count = 0;
  };

  void add_rejection(JournalRecord rejection) REQUIRES(mutex_);
  void add_success(const Hash128& dedup_key, const std::string& owner,
                   const std::function<JournalRecord()>& make_record, std::vector<JournalRecord>& out) REQUIRES(mutex_);
  void flush_repeats(bool force) REQUIRES(mutex_);
  void take_rejections(std::vector<JournalRecord>& out) REQUIRES(mutex_);
  Result<> check_budget_locked(const std::string& owner) const REQUIRES(mutex_);
  bool is_disk_stalled() const REQUIRES(mutex_);
  void write(const std::vector<JournalRecord>& records) REQUIRES(mutex_);

  void run();

  const Clock& clock_;
  const AuditLimits limits_;
  AuditJournal journal_;
  mutable Mutex mutex_;
  CondVar changed_;
  std::vector<JournalRecord> reveals_ GUARDED_BY(mutex_);
  std::vector<DoneCallback> pending_callbacks_
      GUARDED_BY(mutex_);                                    // for `reveals_`, and for those that are being written
  std::vector<JournalRecord> successes_ GUARDED_BY(mutex_);  // for which no request waits
  RejectionBatch rejections_ GUARDED_BY(mutex_);
  // The recent successes, each with the record that counts its repeats, or null; and when they expire, in order.
  std::unordered_map<Hash128, std::unique_ptr<JournalRecord>, Hash128::Hasher> recent_records_ GUARDED_BY(mutex_);
  std::deque<std::pair<SteadyTime, Hash128>> expiry_queue_ GUARDED_BY(mutex_);
  TokenBuckets owner_budgets_ GUARDED_BY(mutex_);
  TokenBuckets repeat_budgets_ GUARDED_BY(mutex_);
  Stats stats_ GUARDED_BY(mutex_);
  std::optional<SteadyTime> writing_since_ GUARDED_BY(mutex_);
  bool write_failed_ GUARDED_BY(mutex_) = false;
  // Numbers of calls of flush().
  std::uint64_t flushes_requested_ GUARDED_BY(mutex_) = 0;
  std::uint64_t flushes_completed_ GUARDED_BY(mutex_) = 0;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

// The name of the budget that pays for the lasting records of a request. The emergencies of an owner have their own, so
// that they work when the other one is empty, and still cannot fill the log.
std::string audit_budget_key(const RequestContext& ctx, bool is_emergency);

// Records what `actor` did, or why it was refused. Not for changes that were made: their commands are audited.
void record_audit(const ServiceContext& services, const RequestContext& ctx, std::string_view actor, AuditAction action,
                  std::string_view target, const Error* rejection = nullptr);

}  // namespace cc::service
