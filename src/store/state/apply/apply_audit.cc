// Stores the audit records that nodes have made of logins, reveals and refusals.
#include <algorithm>

#include "store/state/apply/apply_context.h"
#include "store/state/apply/audit_shares.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/observer_commands.h"

namespace cc::state {
namespace {

// The number of the last record that the state has from this journal.
std::uint64_t journal_position(ApplyContext& context, const std::string& journal) {
  Rows rows = context.db.query("SELECT number FROM journal_position WHERE node = ? AND journal = ?",
                               context.command.node(), journal);
  return rows.next() ? rows.number(0) : 0;
}

void store_sent_record(ApplyContext& context, const log::RecordAudit::One& one) {
  const bool is_done = one.outcome() == "done";
  const bool lasts = is_done && one.action() != AuditAction::audit_overflow;
  context.audit_attempt(
      {.time = wall(one.time_ms()),
       .actor = one.actor(),
       .address = one.address(),
       .request_id = one.request_id(),
       .action = one.action(),
       .target = one.target(),
       .outcome = one.outcome(),
       .message = one.message(),
       .after = one.version() == 0 ? "" : json_text({{"version", one.version()}}),
       .count = std::max<std::uint64_t>(one.count(), 1),
       .node = node_of(context.command, one.through())},
      lasts ? std::string(kLastingShare) : share_of_attempt(one.owner().empty() ? one.actor() : one.owner()));
  if (is_done && one.action() == AuditAction::login)
    context.cursor.changes.logins.push_back({.user = one.actor(), .address = one.address()});
}

}  // namespace

void store_sent_records(ApplyContext& context, const log::RecordAudit& what) {
  const bool is_numbered = !what.journal().empty();
  std::uint64_t position = is_numbered ? journal_position(context, what.journal()) : 0;
  for (const auto& one : what.records()) {
    if (is_numbered && one.number() <= position) continue;
    position = one.number();
    store_sent_record(context, one);
  }
  if (is_numbered)
    context.db.run("REPLACE INTO journal_position VALUES (?, ?, ?)", context.command.node(), what.journal(), position);
}

}  // namespace cc::state
