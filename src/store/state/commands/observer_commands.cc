#include "store/state/commands/observer_commands.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/audit_action.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/errors.h"

namespace cc::state {
namespace {

constexpr int kMaxObserverRecords = 1000;  // in one command: the audit journal sends no more
constexpr std::size_t kMaxObserverTextBytes = 320;
// Bounds the tables that an observer can create: the archive has one per month.
constexpr std::chrono::milliseconds kMaxObserverRecordAge = std::chrono::days(366);

// An observer serves reads and denies requests, but never checks a password.
bool can_happen_at_observer(const log::RecordAudit::Record& record) {
  if (record.outcome() == "done")
    return record.action() == AuditAction::config_reveal || record.action() == AuditAction::audit_overflow;
  return record.action() != AuditAction::login && to_string(parse_error_code(record.outcome())) == record.outcome();
}

// The record is kept rather than rejected, because a demoted voter may still hold genuine records of this kind.
void mark_unconfirmed(log::RecordAudit::Record& record, std::string_view observer_id) {
  record.set_message(fmt::format("not confirmed by a voter: {} {}: {}. {}", record.actor(), record.action(),
                                 record.outcome(), record.message()));
  record.set_actor(fmt::format("node:{}", observer_id));
  record.set_action(std::string(to_string(AuditAction::audit_record)));
  record.set_outcome("done");
}

}  // namespace

std::string encode_proposer_field(std::string_view node_id) {
  log::Command stamp;
  stamp.set_proposer(std::string(node_id));
  return stamp.SerializeAsString();
}

std::string format_audit_node_name(const log::Command& command, std::string_view forwarded_by) {
  if (forwarded_by.empty()) forwarded_by = command.forwarded_by();
  return forwarded_by.empty() ? command.proposer() : fmt::format("{} for {}", command.proposer(), forwarded_by);
}

Result<std::string> sanitize_observer_command(std::string_view command, std::string_view observer_id, Timestamp now) {
  log::Command sent;
  if (!sent.ParseFromArray(command.data(), static_cast<int>(command.size())) || !sent.has_record_audit() ||
      !sent.record_audit().unlocked_user().empty() || sent.record_audit().records_size() > kMaxObserverRecords)
    return fail(errors::CommandNotFromObserver{});
  sent.DiscardUnknownFields();  // a later release may give them a meaning
  // Applying limits the strings within a record, but not these, which are stored outside it.
  const auto name = [](std::string_view text) { return escape_unprintable(text, kMaxObserverTextBytes); };
  log::Command accepted;
  accepted.set_request_id(name(sent.request_id()));
  // The prefix keeps an observer from using up the idempotency key of another node's command.
  accepted.set_idempotency_key(fmt::format("{} {}", observer_id, accepted.request_id()));
  accepted.set_time_ms(now.time_since_epoch().count());
  accepted.set_actor("system");
  accepted.set_proposer(std::string(observer_id));
  *accepted.mutable_record_audit() = std::move(*sent.mutable_record_audit());
  accepted.mutable_record_audit()->set_journal(name(accepted.record_audit().journal()));
  for (log::RecordAudit::Record& record : *accepted.mutable_record_audit()->mutable_records()) {
    record.clear_forwarded_by();
    record.set_time_ms(std::clamp<std::int64_t>(record.time_ms(), accepted.time_ms() - kMaxObserverRecordAge.count(),
                                                accepted.time_ms()));
    constexpr std::uint64_t kMax = std::numeric_limits<std::int64_t>::max();
    record.set_number(std::min<std::uint64_t>(record.number(), kMax));
    record.set_release_number(std::min<std::uint64_t>(record.release_number(), kMax));
    // A separate quota bucket keeps the observer from evicting other nodes' records of this owner.
    record.set_owner(
        fmt::format("{} at {}", name(record.owner().empty() ? record.actor() : record.owner()), observer_id));
    if (!can_happen_at_observer(record)) mark_unconfirmed(record, observer_id);
  }
  return accepted.SerializeAsString();
}

}  // namespace cc::state
