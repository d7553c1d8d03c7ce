#include "cli/releases/older_drafts.h"

#include <vector>

#include "cli/translated.h"
#include "contract/identity/login.h"

namespace cc::cli {

void name_older_drafts(Session& session, const std::vector<Draft>& drafts,
                       const std::function<bool(const std::string& key)>& compares) {
  if (drafts.empty()) return;
  const auto caller = session.call(contract::kWhoAmI);
  if (!caller) return;
  std::vector<std::string> older;
  for (const Draft& draft : drafts)
    if (draft.author == caller->name && compares(draft.key)) older.push_back(draft.key);
  if (older.empty()) return;
  if (!session.notice.empty()) session.notice += '\n';
  session.notice += translated_plural(
      older.size(), "you have an older draft of {}; to discard it: config-center draft discard CONFIG",
      "you have older drafts of {}; to discard one: config-center draft discard CONFIG", list_text(older));
}

}  // namespace cc::cli
