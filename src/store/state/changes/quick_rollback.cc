#include "store/state/changes/quick_rollback.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <span>
#include <string>

#include "model/audit_action.h"
#include "model/changes/change.h"
#include "model/types.h"
#include "store/state/apply/apply_context.h"
#include "store/state/changes/change_rows.h"
#include "store/state/changes/policy_cache.h"
#include "store/state/changes/publish.h"
#include "store/state/sqlite/database.h"

namespace cc::state {
namespace {

// The latest change of an application, if a quick rollback may undo it. Otherwise it is empty.
struct UndoableChange {
  ChangeNumber number = 0;
  // By address, the release that each of its configs had before, or 0 if the config did not exist.
  std::map<std::string, ReleaseNumber> previous_releases;
};

UndoableChange find_undoable_change(Database& db, PolicyCache& policies, const std::string& scope) {
  UndoableChange latest;
  RowCursor rows = db.query(
      "SELECT r.change, c.key, CASE WHEN c.deleted THEN r.version WHEN c.created = r.revision THEN 0 ELSE r.version - "
      "1 END, c.number FROM config c CROSS JOIN release r ON r.id = c.release "
      "WHERE c.key > ?1 || '/' AND c.key < ?1 || '0' ORDER BY r.id DESC",
      scope);
  while (rows.next() && (latest.previous_releases.empty() || rows.get_uint(0) == latest.number)) {
    const auto address = ConfigAddress::from_parts(split_config_address(rows.get_string_view(1)));
    if (!policies.get_for_config(db, address).has_quick_rollback) return {};
    // The history that a migration has brought was never published here.
    if (db.has_row("SELECT 1 FROM release WHERE config = ? AND version = ? AND change = 0", rows.get_uint(3),
                   rows.get_uint(2)))
      return {};
    latest.number = rows.get_uint(0);
    latest.previous_releases.emplace(rows.get_string(1), rows.get_uint(2));
  }
  // Undoing a rollback or a restore would bring back what somebody has rejected.
  const auto change = find_change(db, latest.number);
  const bool is_undoable = change && change->state == ChangeState::published &&
                           (change->kind == ChangeKind::publish || change->kind == ChangeKind::import);
  return is_undoable ? latest : UndoableChange{};
}

}  // namespace

bool can_roll_back_quickly(Database& db, PolicyCache& policies, const Change& change) {
  return change.state == ChangeState::published && !change.edits.empty() &&
         policies.get_for_config(db, change.edits.front().address).has_quick_rollback &&
         find_undoable_change(db, policies, change.scope()).number == change.number;
}

bool needs_and_gets_quick_rollback(ApplyContext& context, std::span<PlannedRelease* const> plans) {
  if (!context.command.publish_configs().keeps_passwords() || context.audit_action() != AuditAction::config_rollback)
    return false;
  const auto needs_the_rule = [&](const PlannedRelease* plan) {
    return !plan->unchanged && get_policy(context, plan->release.address).has_quick_rollback &&
           !check_change_allowed(context, plan->release.address);
  };
  if (std::ranges::none_of(plans, needs_the_rule)) return false;
  const ConfigAddress& address = plans.front()->release.address;
  const UndoableChange latest =
      find_undoable_change(context.db, context.apply_state.policies, address.environment + "/" + address.application);
  // Undoing only a part would leave a combination of configs that nobody has approved.
  std::size_t undone_count = 0;
  for (const PlannedRelease* const plan : plans) {
    const Release& release = plan->release;
    const auto previous = latest.previous_releases.find(release.address_text);
    if (previous == latest.previous_releases.end()) {
      if (plan->unchanged) continue;
      return false;
    }
    if (previous->second == 0 ? !release.deleted : release.rolled_back_from != previous->second) return false;
    ++undone_count;
  }
  return undone_count == latest.previous_releases.size();
}

}  // namespace cc::state
