#include "cli/administration/dependents_output.h"

#include <algorithm>
#include <string_view>

#include <boost/json.hpp>

#include "base/text/table.h"
#include "cli/table_output.h"
#include "cli/translated.h"

namespace cc::cli {

std::string dependents_table(const std::vector<contract::Dependent>& all) {
  if (all.empty()) return "";
  Table table(columns({"DEPENDENT", "NAME", "PLACE", "STATE"}));
  for (const contract::Dependent& each : all)
    table.add(
        {translated_word("dependent", each.kind), each.name, each.scope, translated_word("dependent", each.effect)});
  return table_text(table);
}

std::string dependents_text(const std::vector<contract::Dependent>& all) {
  const auto has = [&all](std::string_view kind, std::string_view effect) {
    return std::ranges::any_of(
        all, [&](const contract::Dependent& each) { return each.kind == kind && each.effect == effect; });
  };
  std::string text = dependents_table(all);
  if (has("access_key", "kept")) {
    text += translated(
        "Access keys of applications stay valid, and the user may have copies. Give the applications new ones, then "
        "run: "
        "config-center key delete ID\n");
  }
  if (has("access_key", "ended") || has("access_key", "paused"))
    text += translated("Pipelines need new access keys: config-center key add APP --role ROLE\n");
  if (has("subscription", "paused"))
    text += translated(
        "Check the receiver of each paused subscription, then run: config-center notify set NAME --resume\n");
  return text;
}

Result<> print_dry_run_with_dependents(Session& session, std::string_view what,
                                       const std::vector<contract::Dependent>& all) {
  if (all.empty()) return session.print_dry_run(what);
  return session.print({{"dry_run", true}, {"would", what}, {"dependents", contract::to_json(all)}},
                       [&] { return translated("would {}; nothing was changed\n", what) + dependents_text(all); });
}

}  // namespace cc::cli
