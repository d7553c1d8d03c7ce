#include "cli/configs/conflict_checks.h"

#include "base/text/text.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "contract/configs/drafts.h"
#include "contract/configs/releases.h"
#include "contract/gray/gray.h"
#include "contract/identity/login.h"
#include "model/rollout.h"

namespace cc::cli {

Result<> check_draft_is_own(Session& session, const ConfigKey& key) {
  const std::string name = key.to_string();
  TRY(const auto drafts,
      session.list(contract::kListDrafts, {.where = {key.environment, key.application, key.cluster, key.name}}));
  for (const Draft& draft : drafts) {
    if (draft.key != name) continue;
    TRY(const auto caller, session.call(contract::kWhoAmI));
    if (draft.author == caller.name) return {};
    return fail(Code::conflict,
                translated("{} saved a draft of {} at {}: review it, then rerun this command with --force",
                           draft.author, name, time_text(draft.time)));
  }
  return {};
}

Result<std::string> newest_change(Session& session, const ConfigKey& key) {
  TRY(const auto history, session.call(contract::kReadHistory, {.key = key, .page = {.limit = 1}}));
  if (history.items.empty()) return translated("the config was never published");
  const ReleaseInfo& newest = history.items.front();
  const std::string time = time_text(newest.time);
  const std::string change = newest.deleted
                                 ? translated("{} deleted the config at {}", newest.author, time)
                                 : translated("{} published release {} at {}", newest.author, newest.version, time);
  return newest.comment.empty() ? change : translated("{} ({})", change, newest.comment);
}

Result<std::string> running_rollout(Session& session, const ConfigKey& key) {
  TRY(const auto found, session.call(contract::kListGrayReleases, {.key = key.to_string()}));
  for (const contract::ShownGrayRelease& each : found.items) {
    if (start_of_rollout(each.name)) return each.name;
  }
  return std::string();
}

}  // namespace cc::cli
