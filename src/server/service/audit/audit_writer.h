// Creates audit records for events that do not change the state, and passes them to the journal. Keeps any one caller
// from flooding the audit log. See docs/decisions/0069-the-audit-log-cannot-be-avoided.md.
//
// Reveals, logins and other successes are retained and never dropped, so each owner has a budget for them. Frequent
// repeats of an event are counted in one record per ten minutes.
//
// Rejections are flushed a few times per second, and identical ones share a record with a count. After 100 records for
// one owner, those with different targets are merged too. Beyond AuditLimits::max_rejections_per_flush only their
// number is kept ("… and 2300 more"). Unauthenticated clients get an extra 1/20 of that limit, with one record per IP
// address for invalid credentials.
//
// Records may contain untrusted text, which is escaped and truncated here. AuditWriter is thread-safe, and flush() is
// its only blocking method.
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
  std::chrono::milliseconds flush_interval{200};  // for records that no request is waiting for
  std::size_t max_rejections_per_flush = 500;
  std::uint64_t max_backlog_records = 200'000;      // reveals fail once the journal holds this many
  std::uint64_t burst_records_per_caller = 50'000;  // each owner's budget; refills at five records per second
  std::uint64_t burst_duplicate_records = 1000;     // the part available for repeats; refills at one per minute
};

class AuditWriter {
 public:
  // `directory` holds the journal. `log` and `clock` must outlive the writer.
  AuditWriter(Path directory, consensus::Log& log, const Clock& clock, AuditLimits limits = {});
  ~AuditWriter();  // writes the remaining records

  // Buffers a record until the next flush. See JournalRecord for `quota_owner_id` and `forwarded_by`.
  void record(AuditRecord record, std::string quota_owner_id = {}, std::string forwarded_by = {});
  using DoneCallback = std::move_only_function<void(Result<>)>;
  // Writes a copy of `record_template` for each reveal. Calls `on_done` exactly once, on any thread, when they are on
  // disk or with one of the errors of audit_secret_reveals().
  void record_durably(const JournalRecord& record_template, const std::vector<SecretReveal>& reveals,
                      DoneCallback on_done);

  // These apply the budget to changes, whose records the state writes. check_rate_limit() fails with exhausted if the
  // owner has used it up.
  Result<> check_rate_limit(const std::string& rate_limit_key) const;
  void charge_rate_limit(const std::string& rate_limit_key, std::uint64_t record_count);

  struct Stats {
    std::map<std::string, std::uint64_t> logins_by_outcome;  // keyed by AuditRecord::outcome
    std::uint64_t denial_count = 0;                          // number of requests with permission_denied
  };
  Stats stats() const;  // since the start of this node
  struct Status {
    std::uint64_t backlog_records = 0;
    bool is_disk_failing = false;  // a write has failed or is hanging
    bool is_log_lagging = false;   // the backlog is full, or older than a minute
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
    std::unordered_map<std::string, std::size_t> index;           // maps deduplication keys to indexes in `records`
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
  // For `reveals_`, and for those that are being written.
  std::vector<DoneCallback> pending_callbacks_ GUARDED_BY(mutex_);
  std::vector<JournalRecord> successes_ GUARDED_BY(mutex_);  // for which no request waits
  RejectionBatch rejections_ GUARDED_BY(mutex_);
  // Maps each recent success to the record that counts its repeats, or null. The queue holds their expiry times.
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

// Returns the name of the budget to charge for a request's records. Each owner has a separate one for emergencies, so
// that they work when the normal budget is empty, yet cannot flood the log.
std::string audit_rate_limit_key(const RequestContext& ctx, bool is_emergency);

// Records what `actor` did, or its `rejection`, without waiting for the disk. Do not call it for successful changes:
// applying a command audits it.
void record_audit(const ServiceContext& services, const RequestContext& ctx, std::string_view actor, AuditAction action,
                  std::string_view audit_target, const Error* rejection = nullptr);

}  // namespace cc::service
