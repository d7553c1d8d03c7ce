#include "server/service/audit/audit_writer.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

#include "base/log.h"
#include "base/mutex.h"
#include "base/system/thread_name.h"
#include "base/text/text.h"
#include "model/workload_rule.h"
#include "server/identity/ip_address.h"
#include "server/service/await_log.h"
#include "server/service/cluster/errors.h"
#include "server/service/context.h"

namespace cc::service {
namespace {

const Logger kLog{"service"};

constexpr std::chrono::seconds kFlushTimeout{6};  // longer than the journal waits for the log
constexpr std::chrono::seconds kDiskStallTimeout{10}, kLogLagThreshold{60};
constexpr std::chrono::seconds kIdleCheck{1};  // for expired repeats, and for a disk that has failed
constexpr std::chrono::minutes kRepeatWindow{10};
constexpr std::chrono::milliseconds kBudgetRefill{200};
constexpr std::chrono::minutes kRepeatsRefill{1};
constexpr std::size_t kMaxRejectionsPerOwner = 100;  // with their own target, in one write
constexpr std::size_t kMaxAuditTextBytes = 1024;
static_assert(kMaxAuditTextBytes > SizeLimits{}.max_address_bytes(), "a record must have space for a whole key");

// Releases the caller's lock until the end of the scope, which an exception may cause.
class __attribute__((scoped_lockable)) ScopedUnlock {
 public:
  explicit ScopedUnlock(Mutex& mutex) __attribute__((release_capability(mutex))) : mutex_(mutex) { mutex_.unlock(); }
  ~ScopedUnlock() __attribute__((release_capability())) { mutex_.lock(); }
  ScopedUnlock(const ScopedUnlock&) = delete;
  ScopedUnlock& operator=(const ScopedUnlock&) = delete;

 private:
  Mutex& mutex_;
};

std::string sanitize_audit_text(std::string_view text) {
  return escape_unprintable(text, kMaxAuditTextBytes);
}

bool is_anonymous_record(const AuditRecord& record) {
  return record.actor == "anonymous";
}

// Rejections with the same key share one record. All attempts with invalid credentials from one IP address have the
// same key, since an attacker can vary the target.
std::string rejection_dedup_key(const AuditRecord& record) {
  if (is_anonymous_record(record) && record.action == AuditAction::authenticate)
    return fmt::format("{}\n{}\n{}", record.actor, identity::client_network_prefix(record.client_ip), record.action);
  return fmt::format("{}\n{}\n{}\n{}\n{}", record.actor, record.client_ip, record.action, record.outcome,
                     record.target);
}

Hash128 success_dedup_key(const JournalRecord& prototype, std::string_view target, std::uint64_t release_number) {
  const AuditRecord& record = prototype.record;
  return hash128(fmt::format("{}\n{}\n{}\n{}\n{}\n{}", record.actor, record.client_ip, prototype.forwarded_by,
                             record.action, release_number, target));
}

AuditRecord make_audit_record(const ServiceContext& services, const RequestContext& ctx, std::string_view actor,
                              AuditAction action, std::string_view target, const Error* rejection) {
  std::string message = rejection != nullptr ? rejection->message : "";
  if (rejection != nullptr && ctx.dry_run) message.insert(0, "dry run: ");
  return {.time = services.clock.wall_time(),
          .actor = std::string(actor),
          .client_ip = ctx.client_ip,
          .request_id = ctx.request_id,
          .action = std::string(to_string(action)),
          .target = std::string(target),
          .outcome = std::string(rejection != nullptr ? to_string(rejection->code) : "done"),
          .message = format_audit_message(message, ctx.caller ? ctx.caller->workload_description : "")};
}

}  // namespace

SteadyTime::duration AuditWriter::TokenBuckets::retry_delay(const std::string& owner, SteadyTime now) const {
  const auto found = full_at_.find(owner);
  const SteadyTime full_at = found == full_at_.end() ? now : std::max(found->second, now);
  return std::max(full_at - now - refill_interval_ * (static_cast<SteadyTime::rep>(capacity_) - 1),
                  SteadyTime::duration::zero());
}

void AuditWriter::TokenBuckets::consume(const std::string& owner, std::uint64_t tokens, SteadyTime now) {
  SteadyTime& full_at = full_at_.try_emplace(owner, now).first->second;
  full_at = std::max(full_at, now) + refill_interval_ * static_cast<SteadyTime::rep>(tokens);
}

AuditWriter::AuditWriter(Path directory, consensus::Log& log, const Clock& clock, AuditLimits limits)
    : clock_(clock),
      limits_(limits),
      journal_(std::move(directory), log, clock),
      owner_budgets_(limits.burst_records_per_caller, kBudgetRefill),
      repeat_budgets_(limits.burst_duplicate_records, kRepeatsRefill),
      thread_([this] { run(); }) {}

AuditWriter::~AuditWriter() {
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void AuditWriter::record(AuditRecord record, std::string quota_owner_id, std::string forwarded_by) {
  record.target = sanitize_audit_text(record.target);
  record.message = sanitize_audit_text(record.message);
  if (quota_owner_id.empty()) quota_owner_id = record.actor;
  JournalRecord entry{.record = std::move(record),
                      .quota_owner_id = std::move(quota_owner_id),
                      .forwarded_by = std::move(forwarded_by)};
  const MutexLock lock(mutex_);
  if (successes_.empty() && rejections_.records.empty()) changed_.notify_all();
  if (entry.record.action == AuditAction::login) ++stats_.logins_by_outcome[entry.record.outcome];
  if (entry.record.outcome == to_string(Code::permission_denied)) ++stats_.denial_count;
  if (entry.record.outcome != "done") return add_rejection(std::move(entry));
  // The event has happened and cannot be rejected. Dropping its IP address lets it be merged as a repeat.
  if (!check_budget_locked(entry.quota_owner_id)) entry.record.client_ip.clear();
  add_success(
      success_dedup_key(entry, entry.record.target, 0), entry.quota_owner_id, [&] { return entry; }, successes_);
}

void AuditWriter::record_durably(const JournalRecord& record_template, const std::vector<SecretReveal>& reveals,
                                 DoneCallback on_done) {
  if (journal_.backlog().record_count >= limits_.max_backlog_records) return on_done(fail(errors::AuditBacklogFull{}));
  std::vector<Hash128> dedup_keys;
  dedup_keys.reserve(reveals.size());
  for (const SecretReveal& reveal : reveals)
    dedup_keys.push_back(success_dedup_key(record_template, reveal.audit_target, reveal.release_number));

  MutexLock lock(mutex_);
  Result<> admitted;
  if (is_disk_stalled()) {
    admitted = fail(errors::AuditDiskFails{});
  } else if (!std::ranges::all_of(dedup_keys,
                                  [&](const Hash128& key) REQUIRES(mutex_) { return recent_records_.contains(key); })) {
    admitted = check_budget_locked(record_template.quota_owner_id);
  }
  if (admitted) {
    for (std::size_t i = 0; i < reveals.size(); ++i) {
      const auto make_record = [&] {
        JournalRecord entry = record_template;
        entry.record.target = sanitize_audit_text(reveals[i].audit_target);
        entry.release_number = reveals[i].release_number;
        return entry;
      };
      add_success(dedup_keys[i], record_template.quota_owner_id, make_record, reveals_);
    }
    // A repeat that is only counted waits, too: the record of the first one may not be written yet.
    if (!reveals_.empty() || writing_since_) {
      pending_callbacks_.push_back(std::move(on_done));
      changed_.notify_all();
      return;
    }
  }
  lock.unlock();
  on_done(std::move(admitted));
}

void AuditWriter::add_success(const Hash128& dedup_key, const std::string& owner,
                              const std::function<JournalRecord()>& make_record, std::vector<JournalRecord>& out) {
  const SteadyTime now = clock_.now();
  const auto [it, is_new] = recent_records_.try_emplace(dedup_key);
  if (is_new) {
    expiry_queue_.emplace_back(now + kRepeatWindow, dedup_key);
  } else if (repeat_budgets_.retry_delay(owner, now) == SteadyTime::duration::zero()) {
    repeat_budgets_.consume(owner, 1, now);
  } else {
    if (it->second) {
      ++it->second->record.attempt_count;
    } else {
      it->second = std::make_unique<JournalRecord>(make_record());
    }
    return;
  }
  owner_budgets_.consume(owner, 1, now);
  out.push_back(make_record());
}

// Moves the records that count repeats to `successes_`: all, or those whose time has ended.
void AuditWriter::flush_repeats(bool force) {
  const SteadyTime now = clock_.now();
  const auto take = [&](std::unique_ptr<JournalRecord>& repeats) REQUIRES(mutex_) {
    owner_budgets_.consume(repeats->quota_owner_id, 1, now);
    successes_.push_back(std::move(*repeats));
    repeats.reset();
  };
  while (!expiry_queue_.empty() && expiry_queue_.front().first <= now) {
    const auto it = recent_records_.find(expiry_queue_.front().second);
    expiry_queue_.pop_front();
    // Repeats are admitted without a budget. With an empty one that must end, or they would cause records for ever.
    const bool should_extend = it->second && check_budget_locked(it->second->quota_owner_id).has_value();
    if (it->second) take(it->second);
    if (should_extend) {
      expiry_queue_.emplace_back(now + kRepeatWindow, it->first);
    } else {
      recent_records_.erase(it);
    }
  }
  if (!force) return;
  for (auto& [dedup_key, repeats] : recent_records_) {
    if (repeats) take(repeats);
  }
}

void AuditWriter::add_rejection(JournalRecord rejection) {
  AuditRecord& record = rejection.record;
  const bool is_anonymous = is_anonymous_record(record);
  std::string dedup_key = rejection_dedup_key(record);
  const auto counted = rejections_.count_by_owner.find(rejection.quota_owner_id);
  const std::size_t owner_count = counted == rejections_.count_by_owner.end() ? 0 : counted->second;
  if (!is_anonymous && owner_count >= kMaxRejectionsPerOwner && !rejections_.index.contains(dedup_key)) {
    dedup_key = fmt::format("{}\n{}", rejection.quota_owner_id, record.outcome);
    record.target.clear();
    record.client_ip.clear();
    record.message =
        fmt::format("further refusals of {} and its access keys, with any action and target", rejection.quota_owner_id);
  }
  if (const auto equal = rejections_.index.find(dedup_key); equal != rejections_.index.end()) {
    ++rejections_.records[equal->second].record.attempt_count;
    return;
  }
  if (is_anonymous) {
    if (rejections_.anonymous_count >= std::max<std::size_t>(limits_.max_rejections_per_flush / 20, 1)) {
      ++rejections_.dropped_anonymous_count;
      return;
    }
    ++rejections_.anonymous_count;
  } else {
    // Each owner has room for a few, whatever the others send.
    if (rejections_.records.size() - rejections_.anonymous_count >= limits_.max_rejections_per_flush &&
        owner_count >= limits_.max_rejections_per_flush / 50) {
      ++rejections_.dropped_count;
      return;
    }
    ++rejections_.count_by_owner[rejection.quota_owner_id];
  }
  rejections_.index.emplace(std::move(dedup_key), rejections_.records.size());
  rejections_.records.push_back(std::move(rejection));
}

void AuditWriter::take_rejections(std::vector<JournalRecord>& out) {
  RejectionBatch batch = std::exchange(rejections_, {});
  std::ranges::move(batch.records, std::back_inserter(out));
  for (const auto& [actor, dropped] :
       {std::pair("system", batch.dropped_count), std::pair("anonymous", batch.dropped_anonymous_count)}) {
    if (dropped == 0) continue;
    out.push_back({.record = {.time = clock_.wall_time(),
                              .actor = actor,
                              .request_id = random_id(),
                              .action = std::string(to_string(AuditAction::audit_overflow)),
                              .outcome = "done",
                              .message = fmt::format("… and {} more", dropped)}});
  }
}

Result<> AuditWriter::check_budget_locked(const std::string& owner) const {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(owner_budgets_.retry_delay(owner, clock_.now())).count();
  if (seconds == 0) return {};
  return fail(errors::AuditBudgetUsed{.owner = owner, .seconds = seconds},
              fmt::format(R"({{"retry_after_seconds":{}}})", seconds));
}

Result<> AuditWriter::check_rate_limit(const std::string& rate_limit_key) const {
  const MutexLock lock(mutex_);
  return check_budget_locked(rate_limit_key);
}

void AuditWriter::charge_rate_limit(const std::string& rate_limit_key, std::uint64_t record_count) {
  if (record_count == 0) return;
  const MutexLock lock(mutex_);
  owner_budgets_.consume(rate_limit_key, record_count, clock_.now());
}

AuditWriter::Stats AuditWriter::stats() const {
  const MutexLock lock(mutex_);
  return stats_;
}

bool AuditWriter::is_disk_stalled() const {
  return writing_since_ && SteadyTime::clock::now() - *writing_since_ > kDiskStallTimeout;
}

AuditWriter::Status AuditWriter::status() const {
  const AuditJournal::Backlog backlog = journal_.backlog();
  const MutexLock lock(mutex_);
  return {.backlog_records = backlog.record_count,
          .is_disk_failing = write_failed_ || is_disk_stalled(),
          .is_log_lagging = backlog.record_count >= limits_.max_backlog_records || backlog.age > kLogLagThreshold};
}

void AuditWriter::flush() {
  MutexLock lock(mutex_);
  const std::uint64_t ticket = ++flushes_requested_;
  changed_.notify_all();
  if (!changed_.wait_for(lock, kFlushTimeout, [&]() REQUIRES(mutex_) { return flushes_completed_ >= ticket; })) return;
  lock.unlock();
  journal_.wait_until_drained(kFlushTimeout);
}

void AuditWriter::run() {
  set_thread_name("cc-audit");
  MutexLock lock(mutex_);
  const auto should_flush = [this]() REQUIRES(mutex_) { return stopping_ || flushes_requested_ > flushes_completed_; };
  const auto is_urgent = [&]() REQUIRES(mutex_) { return should_flush() || !pending_callbacks_.empty(); };
  const auto has_buffered = [this]() REQUIRES(mutex_) { return !successes_.empty() || !rejections_.records.empty(); };
  SteadyTime due = SteadyTime::clock::now() + limits_.flush_interval;
  for (bool is_last = false; !is_last;) {
    if (!has_buffered()) {
      changed_.wait_for(lock, kIdleCheck, [&]() REQUIRES(mutex_) { return is_urgent() || has_buffered(); });
      due = SteadyTime::clock::now() + limits_.flush_interval;
    }
    if (has_buffered()) changed_.wait_until(lock, due, is_urgent);
    is_last = stopping_;
    const bool force = should_flush();
    const std::uint64_t served = flushes_requested_;
    flush_repeats(force);
    std::vector<JournalRecord> records;
    if (force || SteadyTime::clock::now() >= due) {
      records = std::exchange(successes_, {});
      // Anyone can cause rejections. While the backlog is large they stay here, where they are merged.
      if (force || journal_.backlog().record_count <= limits_.max_backlog_records / 10) take_rejections(records);
      due = SteadyTime::clock::now() + limits_.flush_interval;
    }
    if (!records.empty() || !pending_callbacks_.empty() || write_failed_) write(records);
    if (std::exchange(flushes_completed_, served) != served) changed_.notify_all();
  }
}

// Writes `records` and `reveals_`, and completes the waiting requests. Releases the mutex during both.
void AuditWriter::write(const std::vector<JournalRecord>& records) {
  using enum AuditJournal::FailurePolicy;
  const std::vector<JournalRecord> reveals = std::exchange(reveals_, {});
  std::vector<DoneCallback> waiting = std::exchange(pending_callbacks_, {});
  const bool tests_disk = write_failed_ && reveals.empty();
  writing_since_ = SteadyTime::clock::now();
  Result<> written;
  {
    const ScopedUnlock unlock(mutex_);
    if (!records.empty() || tests_disk) written = journal_.append(records, propose_from_memory);
    if (!reveals.empty()) written = journal_.append(reveals, drop);
  }
  writing_since_.reset();
  if (!written && !write_failed_)
    kLog.error("cannot write the audit journal; users get no secrets", {{"reason", written.error()}});
  write_failed_ = !written;
  if (!written) {
    // Their records may be missing. So no request may rely on them, also none that has come meanwhile.
    std::ranges::move(pending_callbacks_, std::back_inserter(waiting));
    pending_callbacks_.clear();
    reveals_.clear();
    flush_repeats(true);
    recent_records_.clear();
    expiry_queue_.clear();
  }
  const ScopedUnlock unlock(mutex_);
  for (DoneCallback& on_done : waiting)
    on_done(written ? Result<>() : Result<>(fail(errors::AuditDiskFails{})));
}

std::string audit_rate_limit_key(const RequestContext& ctx, bool is_emergency) {
  return ctx.quota_owner().id() + (is_emergency ? " (emergencies)" : "");
}

void record_audit(const ServiceContext& services, const RequestContext& ctx, std::string_view actor, AuditAction action,
                  std::string_view audit_target, const Error* rejection) {
  // At a login the caller is not the actor yet.
  const bool is_caller = ctx.caller && ctx.caller->name == actor && actor != "anonymous";
  services.audit_writer.record(make_audit_record(services, ctx, actor, action, audit_target, rejection),
                               is_caller ? ctx.quota_owner().id() : "", ctx.forwarded_by);
}

Task<Result<>> audit_secret_reveals(ServiceContext& services, const RequestContext& ctx,
                                    std::vector<SecretReveal> reveals) {
  if (reveals.empty() || ctx.caller->kind != identity::Caller::Kind::user) co_return Result<>{};
  std::ranges::sort(reveals);
  reveals.erase(std::ranges::unique(reveals).begin(), reveals.end());
  // An emergency can open secrets, such as the content to which it returns.
  const bool is_emergency = !ctx.emergency_reason.empty() && ctx.caller->has_permission_anywhere(Permission::emergency);
  const JournalRecord prototype{
      .record = make_audit_record(services, ctx, ctx.caller->name, AuditAction::config_reveal, "", nullptr),
      .quota_owner_id = audit_rate_limit_key(ctx, is_emergency),
      .forwarded_by = ctx.forwarded_by};
  const auto recorded =
      co_await await_log_response(services, ctx.deadline, [&](auto, consensus::Log::ResponseCallback response) {
        services.audit_writer.record_durably(
            prototype, reveals, [response = std::move(response)](Result<> written) mutable {
              response(written ? Result<std::string>("") : Result<std::string>(fail(std::move(written).error())));
            });
      });
  if (recorded) co_return Result<>{};
  // The errors of the wait itself name the log, which is not involved.
  Error error = recorded.error();
  if (!error.is<errors::AuditBudgetUsed>() && !error.is<errors::AuditBacklogFull>()) error = errors::AuditDiskFails{};
  record_audit(services, ctx, ctx.caller->name, AuditAction::config_reveal, reveals.front().audit_target, &error);
  co_return fail(std::move(error));
}

}  // namespace cc::service
