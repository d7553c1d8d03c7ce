#include "server/service/cluster/audit_writer.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

#include "base/log.h"
#include "base/text/text.h"
#include "model/workload_rule.h"
#include "server/identity/address.h"
#include "server/service/await_log.h"
#include "server/service/cluster/errors.h"
#include "server/service/context.h"

namespace cc::service {
namespace {

const Logger kLog{"service"};

constexpr std::chrono::seconds kFlushTimeout{6};  // longer than the journal waits for the log
constexpr std::chrono::seconds kDiskHangsAfter{10}, kLogLagsAfter{60};
constexpr std::chrono::seconds kIdleCheck{1};  // for expired repeats, and for a disk that has failed
constexpr std::chrono::minutes kRepeatsCountedFor{10};
constexpr std::chrono::milliseconds kBudgetRefill{200};
constexpr std::chrono::minutes kRepeatsRefill{1};
constexpr std::size_t kMaxRefusalsOfOwner = 100;  // with their own target, in one write
constexpr std::size_t kLongestText = 1024;
static_assert(kLongestText > Limits{}.key(), "a record must have space for a whole key");

std::string clean(std::string_view text) {
  return printable(text, kLongestText);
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

// The same for successes.
Hash128 success_of(const JournalRecord& common, std::string_view target, std::uint64_t version) {
  const AuditRecord& record = common.record;
  return hash128(fmt::format("{}\n{}\n{}\n{}\n{}\n{}", record.actor, record.address, common.through, record.action,
                             version, target));
}

AuditRecord audit_record_of(const Context& context, const Call& call, std::string_view actor, AuditAction action,
                            std::string_view target, const Error* refusal) {
  std::string message = refusal != nullptr ? refusal->message : "";
  if (refusal != nullptr && call.dry_run) message.insert(0, "dry run: ");
  return {.time = context.clock.wall(),
          .actor = std::string(actor),
          .address = call.address,
          .request_id = call.request_id,
          .action = std::string(to_string(action)),
          .target = std::string(target),
          .outcome = std::string(refusal != nullptr ? to_string(refusal->code) : "done"),
          .message = audit_message(message, call.caller ? call.caller->workload : "")};
}

}  // namespace

Mono::duration AuditWriter::Budgets::empty_for(const std::string& owner, Mono now) const {
  const auto found = full_at_.find(owner);
  const Mono full_at = found == full_at_.end() ? now : std::max(found->second, now);
  return std::max(full_at - now - refill_ * (static_cast<Mono::rep>(size_) - 1), Mono::duration::zero());
}

void AuditWriter::Budgets::spend(const std::string& owner, std::uint64_t tokens, Mono now) {
  Mono& full_at = full_at_.try_emplace(owner, now).first->second;
  full_at = std::max(full_at, now) + refill_ * static_cast<Mono::rep>(tokens);
}

AuditWriter::AuditWriter(Path folder, consensus::Log& log, const Clock& clock, AuditLimits limits)
    : clock_(clock),
      limits_(limits),
      journal_(std::move(folder), log, clock),
      budgets_(limits.budget, kBudgetRefill),
      repeats_(limits.repeats, kRepeatsRefill),
      thread_([this] { run(); }) {}

AuditWriter::~AuditWriter() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void AuditWriter::record(AuditRecord record, std::string owner, std::string through) {
  record.target = clean(record.target);
  record.message = clean(record.message);
  if (owner.empty()) owner = record.actor;
  JournalRecord one{.record = std::move(record), .owner = std::move(owner), .through = std::move(through)};
  const std::lock_guard lock(mutex_);
  if (successes_.empty() && refusals_.records.empty()) changed_.notify_all();
  if (one.record.action == AuditAction::login) ++counts_.logins[one.record.outcome];
  if (one.record.outcome == to_string(Code::permission_denied)) ++counts_.denials;
  if (one.record.outcome != "done") return add_refusal(std::move(one));
  // It has happened, and cannot be refused. Without its address, it is a repeat.
  if (!budget_left(one.owner)) one.record.address.clear();
  add_success(success_of(one, one.record.target, 0), one.owner, [&] { return one; }, successes_);
}

void AuditWriter::record_durably(const JournalRecord& common, const std::vector<Reveal>& reveals, Then then) {
  if (journal_.backlog().records >= limits_.backlog) return then(fail(errors::AuditBacklogFull{}));
  std::vector<Hash128> identities;
  identities.reserve(reveals.size());
  for (const Reveal& reveal : reveals)
    identities.push_back(success_of(common, reveal.target, reveal.version));

  std::unique_lock lock(mutex_);
  Result<> admitted;
  if (disk_hangs()) {
    admitted = fail(errors::AuditDiskFails{});
  } else if (!std::ranges::all_of(identities, [&](const Hash128& each) { return recent_.contains(each); })) {
    admitted = budget_left(common.owner);
  }
  if (admitted) {
    for (std::size_t i = 0; i < reveals.size(); ++i) {
      const auto make = [&] {
        JournalRecord one = common;
        one.record.target = clean(reveals[i].target);
        one.version = reveals[i].version;
        return one;
      };
      add_success(identities[i], common.owner, make, reveals_);
    }
    // A repeat that is only counted waits, too: the record of the first one may not be written yet.
    if (!reveals_.empty() || writing_since_) {
      waiting_.push_back(std::move(then));
      changed_.notify_all();
      return;
    }
  }
  lock.unlock();
  then(std::move(admitted));
}

void AuditWriter::add_success(const Hash128& identity, const std::string& owner,
                              const std::function<JournalRecord()>& make, std::vector<JournalRecord>& into) {
  const Mono now = clock_.now();
  const auto [known, is_new] = recent_.try_emplace(identity);
  if (is_new) {
    expiry_.emplace_back(now + kRepeatsCountedFor, identity);
  } else if (repeats_.empty_for(owner, now) == Mono::duration::zero()) {
    repeats_.spend(owner, 1, now);
  } else {
    if (known->second) {
      ++known->second->record.count;
    } else {
      known->second = std::make_unique<JournalRecord>(make());
    }
    return;
  }
  budgets_.spend(owner, 1, now);
  into.push_back(make());
}

// Moves the records that count repeats to `successes_`: all, or those whose time has ended.
void AuditWriter::take_repeats(bool all) {
  const Mono now = clock_.now();
  const auto take = [&](std::unique_ptr<JournalRecord>& repeats) {
    budgets_.spend(repeats->owner, 1, now);
    successes_.push_back(std::move(*repeats));
    repeats.reset();
  };
  while (!expiry_.empty() && expiry_.front().first <= now) {
    const auto known = recent_.find(expiry_.front().second);
    expiry_.pop_front();
    // Repeats are admitted without a budget. With an empty one that must end, or they would cause records for ever.
    const bool goes_on = known->second && budget_left(known->second->owner).has_value();
    if (known->second) take(known->second);
    if (goes_on) {
      expiry_.emplace_back(now + kRepeatsCountedFor, known->first);
    } else {
      recent_.erase(known);
    }
  }
  if (!all) return;
  for (auto& [identity, repeats] : recent_) {
    if (repeats) take(repeats);
  }
}

void AuditWriter::add_refusal(JournalRecord refusal) {
  AuditRecord& record = refusal.record;
  const bool is_anonymous = is_strangers(record);
  std::string identity = refusal_of(record);
  const auto counted = refusals_.of_owner.find(refusal.owner);
  const std::size_t of_owner = counted == refusals_.of_owner.end() ? 0 : counted->second;
  if (!is_anonymous && of_owner >= kMaxRefusalsOfOwner && !refusals_.index.contains(identity)) {
    identity = fmt::format("{}\n{}", refusal.owner, record.outcome);
    record.target.clear();
    record.address.clear();
    record.message =
        fmt::format("further refusals of {} and its access keys, with any action and target", refusal.owner);
  }
  if (const auto equal = refusals_.index.find(identity); equal != refusals_.index.end()) {
    ++refusals_.records[equal->second].record.count;
    return;
  }
  if (is_anonymous) {
    if (refusals_.of_anonymous >= std::max<std::size_t>(limits_.refusals / 20, 1)) {
      ++refusals_.dropped_of_anonymous;
      return;
    }
    ++refusals_.of_anonymous;
  } else {
    // Each owner has room for a few, whatever the others send.
    if (refusals_.records.size() - refusals_.of_anonymous >= limits_.refusals && of_owner >= limits_.refusals / 50) {
      ++refusals_.dropped;
      return;
    }
    ++refusals_.of_owner[refusal.owner];
  }
  refusals_.index.emplace(std::move(identity), refusals_.records.size());
  refusals_.records.push_back(std::move(refusal));
}

void AuditWriter::take_refusals(std::vector<JournalRecord>& into) {
  Refusals taken = std::exchange(refusals_, {});
  std::ranges::move(taken.records, std::back_inserter(into));
  for (const auto& [actor, dropped] :
       {std::pair("system", taken.dropped), std::pair("anonymous", taken.dropped_of_anonymous)}) {
    if (dropped == 0) continue;
    into.push_back({.record = {.time = clock_.wall(),
                               .actor = actor,
                               .request_id = random_id(),
                               .action = std::string(to_string(AuditAction::audit_overflow)),
                               .outcome = "done",
                               .message = fmt::format("… and {} more", dropped)}});
  }
}

Result<> AuditWriter::budget_left(const std::string& owner) const {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(budgets_.empty_for(owner, clock_.now())).count();
  if (seconds == 0) return {};
  return fail(errors::AuditBudgetUsed{.owner = owner, .seconds = seconds},
              fmt::format(R"({{"retry_after_seconds":{}}})", seconds));
}

Result<> AuditWriter::check_budget(const std::string& owner) const {
  const std::lock_guard lock(mutex_);
  return budget_left(owner);
}

void AuditWriter::charge(const std::string& owner, std::uint64_t lasting_records) {
  if (lasting_records == 0) return;
  const std::lock_guard lock(mutex_);
  budgets_.spend(owner, lasting_records, clock_.now());
}

AuditWriter::Counts AuditWriter::counts() const {
  const std::lock_guard lock(mutex_);
  return counts_;
}

bool AuditWriter::disk_hangs() const {
  return writing_since_ && Mono::clock::now() - *writing_since_ > kDiskHangsAfter;
}

AuditWriter::Status AuditWriter::status() const {
  const AuditJournal::Backlog backlog = journal_.backlog();
  const std::lock_guard lock(mutex_);
  return {.backlog = backlog.records,
          .disk_fails = write_failed_ || disk_hangs(),
          .log_lags = backlog.records >= limits_.backlog || backlog.age > kLogLagsAfter};
}

void AuditWriter::flush() {
  std::unique_lock lock(mutex_);
  const std::uint64_t mine = ++asked_;
  changed_.notify_all();
  if (!changed_.wait_for(lock, kFlushTimeout, [&] { return answered_ >= mine; })) return;
  lock.unlock();
  journal_.await_sent(kFlushTimeout);
}

void AuditWriter::run() {
  std::unique_lock lock(mutex_);
  const auto wants_all = [this] { return stopping_ || asked_ > answered_; };
  const auto is_urgent = [&] { return wants_all() || !waiting_.empty(); };
  const auto has_others = [this] { return !successes_.empty() || !refusals_.records.empty(); };
  Mono due = Mono::clock::now() + limits_.every;
  for (bool is_last = false; !is_last;) {
    if (!has_others()) {
      changed_.wait_for(lock, kIdleCheck, [&] { return is_urgent() || has_others(); });
      due = Mono::clock::now() + limits_.every;
    }
    if (has_others()) changed_.wait_until(lock, due, is_urgent);
    is_last = stopping_;
    const bool all = wants_all();
    const std::uint64_t served = asked_;
    take_repeats(all);
    std::vector<JournalRecord> others;
    if (all || Mono::clock::now() >= due) {
      others = std::exchange(successes_, {});
      // Anybody can cause refusals. They stay here, where they are combined, and do not fill the backlog.
      if (all || journal_.backlog().records <= limits_.backlog / 10) take_refusals(others);
      due = Mono::clock::now() + limits_.every;
    }
    if (!others.empty() || !waiting_.empty() || write_failed_) write(lock, others);
    if (std::exchange(answered_, served) != served) changed_.notify_all();
  }
}

// Writes these and `reveals_`, and answers the requests that wait.
void AuditWriter::write(std::unique_lock<std::mutex>& lock, const std::vector<JournalRecord>& others) {
  using enum AuditJournal::OnFailure;
  const std::vector<JournalRecord> reveals = std::exchange(reveals_, {});
  std::vector<Then> waiting = std::exchange(waiting_, {});
  const bool tests_disk = write_failed_ && reveals.empty();
  writing_since_ = Mono::clock::now();
  lock.unlock();
  Result<> written;
  if (!others.empty() || tests_disk) written = journal_.append(others, propose_from_memory);
  if (!reveals.empty()) written = journal_.append(reveals, drop);
  lock.lock();
  writing_since_.reset();
  if (!written && !write_failed_)
    kLog.error("cannot write the audit journal; users get no secrets", {{"reason", written.error()}});
  write_failed_ = !written;
  if (!written) {
    // Their records may be missing. So no request may rely on them, also none that has come meanwhile.
    std::ranges::move(waiting_, std::back_inserter(waiting));
    waiting_.clear();
    reveals_.clear();
    take_repeats(true);
    recent_.clear();
    expiry_.clear();
  }
  lock.unlock();
  for (Then& then : waiting)
    then(written ? Result<>() : Result<>(fail(errors::AuditDiskFails{})));
  lock.lock();
}

std::string audit_budget_of(const Call& call, bool is_emergency) {
  return call.owner().text() + (is_emergency ? " (emergencies)" : "");
}

void record_audit(const Context& context, const Call& call, std::string_view actor, AuditAction action,
                  std::string_view target, const Error* refusal) {
  // At a login the caller is not the actor yet.
  const bool is_caller = call.caller && call.caller->name == actor && actor != "anonymous";
  context.audit.record(audit_record_of(context, call, actor, action, target, refusal),
                       is_caller ? call.owner().text() : "", call.through);
}

Task<Result<>> record_reveals(Context& context, const Call& call, std::vector<Reveal> reveals) {
  if (reveals.empty() || call.caller->kind != identity::Caller::Kind::user) co_return Result<>{};
  std::ranges::sort(reveals);
  reveals.erase(std::ranges::unique(reveals).begin(), reveals.end());
  // An emergency can open secrets, such as the content to which it returns.
  const bool is_emergency = !call.emergency.empty() && call.caller->may_somewhere(Permission::emergency);
  const JournalRecord common{
      .record = audit_record_of(context, call, call.caller->name, AuditAction::config_reveal, "", nullptr),
      .owner = audit_budget_of(call, is_emergency),
      .through = call.through};
  const auto recorded = co_await await_log(context, call.deadline, [&](auto, consensus::Log::Answer answer) {
    context.audit.record_durably(common, reveals, [answer = std::move(answer)](Result<> written) mutable {
      answer(written ? Result<std::string>("") : Result<std::string>(fail(std::move(written).error())));
    });
  });
  if (recorded) co_return Result<>{};
  // The errors of the wait itself name the log, which is not involved.
  Error error = recorded.error();
  if (!error.is<errors::AuditBudgetUsed>() && !error.is<errors::AuditBacklogFull>()) error = errors::AuditDiskFails{};
  record_audit(context, call, call.caller->name, AuditAction::config_reveal, reveals.front().target, &error);
  co_return fail(std::move(error));
}

}  // namespace cc::service
