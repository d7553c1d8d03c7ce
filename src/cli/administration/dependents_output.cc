#include "cli/administration/dependents_output.h"

#include <algorithm>
#include <string_view>

#include <boost/json.hpp>

#include "base/text/table.h"
#include "cli/table_output.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

std::string dependent_effect_text(const std::string& effect, Effects effects) {
  if (effects == Effects::planned) {
    if (effect == "ended") return translated("would end");
    if (effect == "paused") return translated("would be paused");
    if (effect == "kept") return translated("would be kept");
  }
  return translated_word("dependent", effect);
}

}  // namespace

std::string dependents_table(const std::vector<contract::Dependent>& all, Effects effects) {
  if (all.empty()) return "";
  Table table(columns({"DEPENDENT", "NAME", "PLACE", "STATE"}));
  for (const contract::Dependent& each : all)
    table.add(
        {translated_word("dependent", each.kind), each.name, each.scope, dependent_effect_text(each.effect, effects)});
  return table_text(table);
}

std::string dependents_text(const std::vector<contract::Dependent>& all, Effects effects) {
  const auto has = [&all](std::string_view kind, std::string_view effect) {
    return std::ranges::any_of(
        all, [&](const contract::Dependent& each) { return each.kind == kind && each.effect == effect; });
  };
  std::string text = dependents_table(all, effects);
  if (has("access_key", "kept")) {
    text += translated(
        "Application access keys stay valid, and the user may have copies. Give the applications new ones, then run: "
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
  return session.print({{"dry_run", true}, {"would", what}, {"dependents", contract::to_json(all)}}, [&] {
    return translated("would {}; nothing was changed\n", what) + dependents_text(all, Effects::planned);
  });
}

}  // namespace cc::cli
