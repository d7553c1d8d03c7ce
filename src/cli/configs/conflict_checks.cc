#include "cli/configs/conflict_checks.h"

#include <boost/json.hpp>

#include "cli/address.h"
#include "cli/translated.h"
#include "cli/yaml.h"
#include "contract/configs/releases.h"

namespace cc::cli {

Result<> check_draft_is_own(Session& session, const ConfigKey& key) {
  const std::string name = key.to_string();
  TRY(const boost::json::array drafts, session.list("/v1/drafts",
                                                    {{"environment", key.environment},
                                                     {"application", key.application},
                                                     {"cluster", key.cluster},
                                                     {"prefix", key.name}},
                                                    {}));
  for (const boost::json::value& draft : drafts) {
    if (member_text(draft, "key") != name) continue;
    TRY(const boost::json::value caller, session.get_json("/v1/whoami"));
    const std::string author = member_text(draft, "author");
    if (author == member_text(caller, "name")) return {};
    return fail(Code::conflict,
                translated("{} saved a draft of {} at {}: check it, then repeat this command with --force", author,
                           name, member_text(draft, "time")));
  }
  return {};
}

Result<std::string> newest_change(Session& session, const ConfigKey& key) {
  TRY(const auto history, session.call(contract::kReadHistory, {.key = key, .page = {.limit = 1}}));
  if (history.items.empty()) return translated("the config was never published");
  const ReleaseInfo& newest = history.items.front();
  const std::string time = format_time(newest.time);
  const std::string change = newest.deleted
                                 ? translated("{} deleted the config at {}", newest.author, time)
                                 : translated("{} published version {} at {}", newest.author, newest.version, time);
  return newest.comment.empty() ? change : translated("{} ({})", change, newest.comment);
}

}  // namespace cc::cli
