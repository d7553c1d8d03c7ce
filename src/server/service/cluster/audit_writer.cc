#include "server/service/cluster/audit_writer.h"

#include <algorithm>
#include <future>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/log.h"
#include "base/text/text.h"
#include "model/workload_rule.h"
#include "server/identity/address.h"
#include "server/service/cluster/errors.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"
#include "store/state/refusal.h"

namespace cc::service {
namespace {

const Logger kLog{"service"};

constexpr std::chrono::seconds kLogTimeout{5};    // timeout for one response of the log
constexpr std::chrono::seconds kFlushTimeout{6};  // timeout of flush(); longer than kLogTimeout
constexpr std::chrono::milliseconds kRetry{500};
constexpr std::size_t kMaxRefusalsOfActor = 100;                               // with their own target, in one batch
constexpr std::size_t kMaxSingleLogins = 100, kMaxLoginsWithAddress = 10'000;  // of one user, in one batch
constexpr std::size_t kLongestText = 1024;
static_assert(kLongestText > Limits{}.key(), "a record must have space for a whole key");

std::string clean(std::string_view text) {
  return printable(text, kLongestText);
}

// Whether the log may accept the batch later. The batch is never too large, because number and size of its records are
// limited.
bool passes(Code code) {
  return code == Code::unavailable || code == Code::timeout || code == Code::exhausted;
}

void put_record(const AuditRecord& record, log::RecordAudit& into) {
  auto& one = *into.add_records();
  one.set_time_ms(record.time.time_since_epoch().count());
  one.set_actor(record.actor);
  one.set_address(record.address);
  one.set_request_id(record.request_id);
  one.set_action(record.action);
  one.set_target(record.target);
  one.set_outcome(record.outcome);
  one.set_message(record.message);
  one.set_count(record.count);
}

bool is_strangers(const AuditRecord& record) {
  return record.actor == "anonymous";
}

// Refusals with the same text are counted in one record. All attempts with wrong credentials from one address have one
// text, since an attacker can vary the target.
std::string refusal_of(const AuditRecord& record) {
  if (is_strangers(record) && record.action == AuditAction::authenticate)
    return fmt::format("{}\n{}\n{}", record.actor, identity::network_of(record.address), record.action);
  return fmt::format("{}\n{}\n{}\n{}\n{}", record.actor, record.address, record.action, record.outcome, record.target);
}

}  // namespace

AuditWriter::AuditWriter(consensus::Log& log, const Clock& clock, std::chrono::milliseconds every, std::size_t limit)
    : log_(log),
      clock_(clock),
      every_(every),
      limit_(limit),
      max_of_anonymous_(std::max<std::size_t>(limit / 20, 1)),
      thread_([this] { run(); }) {}

AuditWriter::~AuditWriter() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void AuditWriter::record(AuditRecord record) {
  record.target = clean(record.target);
  record.message = clean(record.message);
  {
    const std::lock_guard lock(mutex_);
    if (record.action == AuditAction::login) ++counts_.logins[record.outcome];
    if (record.outcome == to_string(Code::permission_denied)) ++counts_.denials;
    const bool refused = record.outcome != "done";  // records of successful operations are never dropped
    if (!refused && record.action == AuditAction::login && combine_login(record)) return;
    if (refused) {
      // One caller must not fill the batch.
      if (!is_strangers(record) && batch_.of_actor[record.actor] >= kMaxRefusalsOfActor &&
          !batch_.refusals.contains(refusal_of(record))) {
        record.target.clear();
        record.address.clear();
        record.message = "further refusals of this caller, with other targets";
      }
      const auto equal = batch_.refusals.find(refusal_of(record));
      if (equal != batch_.refusals.end()) {
        ++batch_.records[equal->second].count;
        return;
      }
    }
    if (is_strangers(record)) {
      if (batch_.of_anonymous >= max_of_anonymous_) {
        ++batch_.dropped_of_anonymous;
        return;
      }
      ++batch_.of_anonymous;
    } else if (refused && batch_.records.size() - batch_.of_anonymous >= limit_) {
      ++batch_.dropped;
      return;
    }
    if (refused) batch_.refusals.emplace(refusal_of(record), batch_.records.size());
    if (refused && !is_strangers(record)) ++batch_.of_actor[record.actor];
    batch_.records.push_back(std::move(record));
    if (batch_.records.size() > 1) return;  // the first record has already woken the thread
  }
  changed_.notify_all();
}

// True if an earlier record now counts the login. Otherwise the caller must append it. requires: the lock
bool AuditWriter::combine_login(AuditRecord& login) {
  std::size_t& records = batch_.logins_of_actor[login.actor];
  if (records >= kMaxLoginsWithAddress) login.address.clear();
  if (records >= kMaxSingleLogins) {
    const auto [at, is_new] =
        batch_.logins.try_emplace(fmt::format("{}\n{}", login.actor, login.address), batch_.records.size());
    if (!is_new) {
      ++batch_.records[at->second].count;
      return true;
    }
  }
  ++records;
  return false;
}

AuditWriter::Counts AuditWriter::counts() const {
  const std::lock_guard lock(mutex_);
  return counts_;
}

void AuditWriter::flush() {
  std::unique_lock lock(mutex_);
  const std::uint64_t mine = ++asked_;
  changed_.notify_all();
  changed_.wait_for(lock, kFlushTimeout, [&] { return answered_ >= mine; });
}

void AuditWriter::run() {
  std::unique_lock lock(mutex_);
  const auto hurried = [this] { return stopping_ || asked_ > answered_; };
  for (;;) {
    changed_.wait(lock, [&] { return hurried() || !batch_.records.empty(); });
    changed_.wait_for(lock, every_, hurried);
    const std::uint64_t served = asked_;
    const Batch batch = std::exchange(batch_, {});
    if (!batch.records.empty()) {
      const std::string request_id = random_id();
      const std::string command = encode(request_id, batch);
      for (bool first = true;; first = false) {
        lock.unlock();
        const Result<> taken = propose(command);
        lock.lock();
        if (taken) break;
        if (!passes(taken.error().code)) {
          kLog.error("audit records are lost: the log rejects them",
                     {{"records", batch.size()}, {"reason", taken.error()}});
          break;
        }
        if (first) kLog.warn("audit records are not written yet; retrying", {{"reason", taken.error()}});
        if (stopping_) {
          kLog.error("audit records are lost: the log did not accept them before the node stopped",
                     {{"records", batch.size()}});
          break;
        }
        // flush() does not wait any longer, since the log is not available.
        answered_ = asked_;
        changed_.notify_all();
        changed_.wait_for(lock, kRetry, [this] { return stopping_; });
      }
    }
    answered_ = std::max(answered_, served);
    changed_.notify_all();
    if (stopping_ && batch_.records.empty()) return;
  }
}

std::string AuditWriter::encode(const std::string& request_id, const Batch& batch) const {
  log::Command command;
  command.set_request_id(request_id);
  command.set_time_ms(clock_.wall().time_since_epoch().count());
  command.set_actor("system");
  log::RecordAudit& audit = *command.mutable_record_audit();
  for (const AuditRecord& record : batch.records)
    put_record(record, audit);
  for (const auto& [actor, dropped] :
       {std::pair("system", batch.dropped), std::pair("anonymous", batch.dropped_of_anonymous)}) {
    if (dropped == 0) continue;
    put_record({.time = clock_.wall(),
                .actor = actor,
                .request_id = request_id,
                .action = std::string(to_string(AuditAction::audit_overflow)),
                .outcome = "done",
                .message = fmt::format("… and {} more", dropped)},
               audit);
  }
  return command.SerializeAsString();
}

Result<> AuditWriter::propose(const std::string& command) {
  const auto answer = std::make_shared<std::promise<Result<std::string>>>();
  auto answered = answer->get_future();
  log_.propose(command, kLogTimeout, [answer](Result<std::string> result) { answer->set_value(std::move(result)); });
  if (answered.wait_for(kLogTimeout) != std::future_status::ready) {
    return fail(errors::AuditLogTimeout{});
  }
  TRY(const std::string bytes, answered.get());
  log::Outcome outcome;
  if (!outcome.ParseFromString(bytes) || outcome.code() != 0) {
    // A retry would be refused again.
    kLog.error("audit records were rejected and are lost", {{"reason", state::refusal_of(outcome).message}});
  }
  return {};
}

void record_audit(const Context& context, const Call& call, std::string_view actor, AuditAction action,
                  std::string_view target, const Error* refusal) {
  context.audit.record(
      {.time = context.clock.wall(),
       .actor = std::string(actor),
       .address = call.address,
       .request_id = call.request_id,
       .action = std::string(to_string(action)),
       .target = std::string(target),
       .outcome = std::string(refusal != nullptr ? to_string(refusal->code) : "done"),
       .message = audit_message(refusal != nullptr ? refusal->message : "", call.caller ? call.caller->workload : "")});
}

}  // namespace cc::service
