#include "store/state/changes/change_commands.h"

#include <utility>

#include "store/state/apply/json_text.h"
#include "store/state/changes/change_facts.h"
#include "store/state/changes/change_rows.h"
#include "store/state/changes/errors.h"
#include "store/state/errors.h"

namespace cc::state {

Result<Change> begin_change_command(ApplyContext& context, AuditAction action, ChangeNumber number) {
  std::optional<Change> change = find_change(context.db, number);
  context.set_audit_action(action, change ? change->audit_target() : "#" + std::to_string(number));
  if (!change) return fail(errors::ChangeNotFound{.number = number});
  return *std::move(change);
}

Result<> check_edits_unchanged(const Change& change, Revision seen) {
  if (seen == change.revision) return {};
  return fail(errors::ChangeEditsChanged{.number = change.number, .expected = seen, .revision = change.revision},
              to_json_string({{"revision", change.revision}, {"expected", seen}}));
}

Result<Route> check_action(ApplyContext& context, Change change, ChangeAction action, ChangeFacts facts) {
  if (facts.now == Timestamp{}) facts.now = context.now();
  facts.is_emergency = !context.command.emergency_reason().empty();
  PolicyCache& policies = context.apply_state.policies;
  count_approvals(context.db, policies, change);
  add_state_facts(context.db, change, load_changes_in_progress(context.db, change.environment, change.application),
                  facts);
  return evaluate_policy(get_change_policy(context.db, policies, change), change, action, facts);
}

}  // namespace cc::state
