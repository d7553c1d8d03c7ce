#include "cli/releases/stale_drafts.h"

#include <vector>

#include "cli/i18n.h"
#include "contract/identity/login.h"

namespace cc::cli {

void warn_about_stale_drafts(Session& session, const std::vector<Draft>& drafts,
                             const std::function<bool(const std::string& address)>& is_in_scope) {
  if (drafts.empty()) return;
  const auto caller = session.call(contract::kWhoAmI);
  if (!caller) return;
  std::vector<std::string> stale;
  for (const Draft& draft : drafts)
    if (draft.author == caller->name && is_in_scope(draft.address)) stale.push_back(draft.address);
  if (stale.empty()) return;
  session.add_notice(
      tr_plural(stale.size(), "you have an older draft of {}; to discard it: config-center draft discard CONFIG",
                "you have older drafts of {}; to discard one: config-center draft discard CONFIG", format_list(stale)));
}

}  // namespace cc::cli
