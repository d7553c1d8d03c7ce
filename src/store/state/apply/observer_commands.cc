#include "store/state/apply/observer_commands.h"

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

constexpr int kMaxRecordsOfObserver = 1000;  // in one command: the audit journal sends no more
constexpr std::size_t kLongestNameOfObserver = 320;
// Each month of a record is a table in the archive.
constexpr std::chrono::milliseconds kOldestRecordOfObserver = std::chrono::days(366);

// An observer serves reads, and refuses requests. It checks no password.
bool can_happen_at_observer(const log::RecordAudit::One& record) {
  if (record.outcome() == "done")
    return record.action() == AuditAction::config_reveal || record.action() == AuditAction::audit_overflow;
  return record.action() != AuditAction::login && to_string(code_of(record.outcome())) == record.outcome();
}

// It is not refused, because a voter that was demoted may still have true records of this kind.
void turn_into_claim(log::RecordAudit::One& record, std::string_view observer) {
  record.set_message(fmt::format("not confirmed by a voter: {} {}: {}. {}", record.actor(), record.action(),
                                 record.outcome(), record.message()));
  record.set_actor(fmt::format("node:{}", observer));
  record.set_action(std::string(to_string(AuditAction::audit_record)));
  record.set_outcome("done");
}

}  // namespace

std::string stamp_of_node(std::string_view node) {
  log::Command stamp;
  stamp.set_node(std::string(node));
  return stamp.SerializeAsString();
}

std::string node_of(const log::Command& command, std::string_view through) {
  if (through.empty()) through = command.through();
  return through.empty() ? command.node() : fmt::format("{} for {}", command.node(), through);
}

Result<std::string> from_observer(std::string_view command, std::string_view observer, Wall now) {
  log::Command sent;
  if (!sent.ParseFromArray(command.data(), static_cast<int>(command.size())) || !sent.has_record_audit() ||
      !sent.record_audit().unlocked_user().empty() || sent.record_audit().records_size() > kMaxRecordsOfObserver)
    return fail(errors::CommandNotFromObserver{});
  sent.DiscardUnknownFields();  // a later release may give them a meaning
  // The state limits the texts of a record itself. These are stored beside it.
  const auto name = [](std::string_view text) { return printable(text, kLongestNameOfObserver); };
  log::Command accepted;
  accepted.set_request_id(name(sent.request_id()));
  // Otherwise it could use up the key of another node's command.
  accepted.set_idempotency_key(fmt::format("{} {}", observer, accepted.request_id()));
  accepted.set_time_ms(now.time_since_epoch().count());
  accepted.set_actor("system");
  accepted.set_node(std::string(observer));
  *accepted.mutable_record_audit() = std::move(*sent.mutable_record_audit());
  accepted.mutable_record_audit()->set_journal(name(accepted.record_audit().journal()));
  for (log::RecordAudit::One& record : *accepted.mutable_record_audit()->mutable_records()) {
    record.clear_through();
    record.set_time_ms(std::clamp<std::int64_t>(record.time_ms(), accepted.time_ms() - kOldestRecordOfObserver.count(),
                                                accepted.time_ms()));
    constexpr std::uint64_t kLargest = std::numeric_limits<std::int64_t>::max();
    record.set_number(std::min<std::uint64_t>(record.number(), kLargest));
    record.set_version(std::min<std::uint64_t>(record.version(), kLargest));
    // It must not push out the records that other nodes have made of this owner.
    record.set_owner(fmt::format("{} at {}", name(record.owner().empty() ? record.actor() : record.owner()), observer));
    if (!can_happen_at_observer(record)) turn_into_claim(record, observer);
  }
  return accepted.SerializeAsString();
}

}  // namespace cc::state
