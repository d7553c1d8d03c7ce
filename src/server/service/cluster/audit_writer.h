// Writes audit records of events that do not change the state: logins and refused requests. They are collected from all
// I/O threads and proposed in batches, a few per second, so that a flood of refused requests does not flood the log. In
// a batch, equal refusals are one record with a count. After 100 records of one caller, its refusals with different
// targets are combined, too. Beyond `limit` records only their number is kept ("… and 2300 more"). Unauthenticated
// clients get 1/20 of that in addition, and one record for each address that sends wrong credentials. When the log does
// not accept a batch, it is proposed again with the same request id.
//
// Successful logins are never dropped. After 100 of one user in a batch, those from one address are one record with a
// count; after 10,000 records, all further ones are.
//
// Records may contain untrusted text. It is escaped and shortened here.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/audit_action.h"
#include "model/types.h"
#include "store/consensus/log.h"

namespace cc::service {

struct Call;
struct Context;

class AuditWriter {
 public:
  AuditWriter(consensus::Log& log, const Clock& clock, std::chrono::milliseconds every = std::chrono::milliseconds(200),
              std::size_t limit = 500);
  ~AuditWriter();  // proposes the remaining records; waits a limited time

  void record(AuditRecord record);  // thread-safe; does not block
  struct Counts {
    std::map<std::string, std::uint64_t> logins;  // by outcome, with the names of the audit records
    std::uint64_t denials = 0;                    // number of requests with permission_denied
  };
  Counts counts() const;  // since the start of this node
  void flush();           // proposes all records and waits a limited time; for tests and shutdown

 private:
  struct Batch {
    std::vector<AuditRecord> records;
    std::unordered_map<std::string, std::size_t> refusals;  // index in `records`, by refusal_of()
    std::unordered_map<std::string, std::size_t> of_actor;  // number of refusals in `records`, by known caller
    std::unordered_map<std::string, std::size_t> logins;    // index in `records` of combined ones, by user and address
    std::unordered_map<std::string, std::size_t> logins_of_actor;  // number of logins in `records`
    std::size_t of_anonymous = 0;                                  // number of records of unauthenticated clients
    std::uint64_t dropped = 0, dropped_of_anonymous = 0;
    std::uint64_t size() const { return records.size() + dropped + dropped_of_anonymous; }
  };

  bool combine_login(AuditRecord& login);
  void run();
  Result<> propose(const std::string& command);
  std::string encode(const std::string& request_id, const Batch& batch) const;

  consensus::Log& log_;
  const Clock& clock_;
  std::chrono::milliseconds every_;
  std::size_t limit_, max_of_anonymous_;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  Batch batch_;                 // guarded by mutex_
  Counts counts_;               // guarded by mutex_
  std::uint64_t asked_ = 0;     // number of calls of flush(); guarded by mutex_
  std::uint64_t answered_ = 0;  // number of these calls that are done; guarded by mutex_
  bool stopping_ = false;       // guarded by mutex_
  std::thread thread_;
};

// Records what `actor` did, or why it was refused. Not for changes that were made: their commands are audited.
void record_audit(const Context& context, const Call& call, std::string_view actor, AuditAction action,
                  std::string_view target, const Error* refusal = nullptr);

}  // namespace cc::service
