#include "cli/configs/conflict_checks.h"

#include <algorithm>

#include "cli/changes/change_format.h"
#include "cli/i18n.h"
#include "cli/table_output.h"
#include "contract/changes/changes.h"
#include "contract/configs/drafts.h"
#include "contract/configs/releases.h"
#include "contract/identity/login.h"

namespace cc::cli {

Result<> check_draft_ownership(Session& session, const ConfigAddress& address) {
  const std::string name = address.to_string();
  TRY(const auto drafts, session.list_all(contract::kListDrafts, {.filter = {address.environment, address.application,
                                                                             address.cluster, address.name}}));
  for (const Draft& draft : drafts) {
    if (draft.address != name) continue;
    TRY(const auto caller, session.call(contract::kWhoAmI));
    if (draft.author == caller.name) return {};
    return fail(Code::conflict, tr("{} saved a draft of {} at {}: review it, then rerun this command with --force",
                                   format_actor(draft.author), name, format_display_time(draft.saved_at)));
  }
  return {};
}

Result<std::string> describe_latest_change(Session& session, const ConfigAddress& address) {
  TRY(const auto history, session.call(contract::kReadReleaseHistory, {.address = address, .page = {.limit = 1}}));
  if (history.items.empty()) return tr("the config was never published");
  const ReleaseInfo& latest = history.items.front();
  const std::string time = format_display_time(latest.published_at);
  const std::string change =
      latest.deleted ? tr("{} deleted the config at {}", format_actor(latest.author), time)
                     : tr("{} published release {} at {}", format_actor(latest.author), latest.number, time);
  return latest.comment.empty() ? change : tr("{} ({})", change, latest.comment);
}

Result<bool> has_rollout(Session& session, const ConfigAddress& address) {
  TRY(const auto found,
      session.list_all(contract::kListChanges, {.config = address.to_string(), .state = "in_progress"}));
  return std::ranges::any_of(
      found, [](const contract::ChangeResponse& change) { return change.steps && change.steps->then_publish; });
}

}  // namespace cc::cli
