// Saves promoted drafts, and the patterns of environment-specific keys.
#include <set>
#include <vector>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "store/state/apply/apply_context.h"
#include "store/state/apply/draft_rows.h"
#include "store/state/apply/errors.h"
#include "store/state/apply/json_text.h"
#include "store/state/errors.h"

namespace cc::state {
namespace {

std::string describe_keys(const std::string& patterns) {
  return json_text({{"patterns", patterns}});
}

// Describes the draft with the config from which it was promoted.
std::string describe_promoted(const ApplyContext& context, const PlannedDraft& planned,
                              const log::PromoteConfigs::One& one) {
  std::string text = describe_after(context, planned);
  text.pop_back();
  return text + fmt::format(R"(,"from":{},"from_version":{}}})",
                            boost::json::serialize(boost::json::string(one.from())), one.from_version());
}

}  // namespace

Result<> apply(ApplyContext& context, const log::PutEnvironmentKeys& what) {
  context.set_action(AuditAction::environment_keys_update, what.application().empty() ? "*" : what.application());
  if (!what.application().empty() &&
      !context.db.query("SELECT 1 FROM application WHERE name = ?", what.application()).next())
    return fail(errors::UnknownApplication{.name = what.application()});
  std::optional<std::string> before;
  if (Rows rows = context.db.query("SELECT patterns FROM environment_keys WHERE application = ?", what.application());
      rows.next())
    before = rows.text(0);
  const std::string after = fmt::format("{}", fmt::join(what.patterns(), "\n"));
  if (what.reset() ? !before : before == after) {
    context.audit_unchanged();
    return {};
  }
  if (what.reset()) {
    context.db.run("DELETE FROM environment_keys WHERE application = ?", what.application());
  } else {
    context.db.run("INSERT OR REPLACE INTO environment_keys VALUES (?, ?, ?)", what.application(), after,
                   context.revision());
  }
  context.audit_change(before ? describe_keys(*before) : "", what.reset() ? "" : describe_keys(after));
  return {};
}

Result<> apply(ApplyContext& context, const log::PromoteConfigs& what) {
  constexpr auto kAction = AuditAction::draft_promote;
  std::vector<PlannedDraft> all;
  std::set<std::string> keys;
  for (const auto& one : what.configs()) {
    const std::string key = key_of(one.draft().key()).to_string();
    context.set_action(kAction, key);
    if (!keys.insert(key).second) return fail(errors::ConfigGivenTwice{.key = key});
    TRY(PlannedDraft planned, plan_draft(context, one.draft(), one.secret()));
    all.push_back(std::move(planned));
  }
  for (std::size_t i = 0; i < all.size(); ++i) {
    store(context, all[i]);
    context.audit_change(kAction, all[i].draft.key, describe_before(context, all[i]),
                         describe_promoted(context, all[i], what.configs(static_cast<int>(i))));
  }
  return {};
}

}  // namespace cc::state
