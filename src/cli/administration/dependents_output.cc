#include "cli/administration/dependents_output.h"

#include <algorithm>
#include <string_view>

#include <boost/json.hpp>

#include "base/text/table.h"
#include "cli/i18n.h"
#include "cli/table_output.h"

namespace cc::cli {
namespace {

std::string format_dependent_effect(const std::string& effect, ChangePhase phase) {
  if (phase == ChangePhase::planned) {
    if (effect == "ended") return tr("would end");
    if (effect == "paused") return tr("would be paused");
    if (effect == "kept") return tr("would be kept");
  }
  return translate_term("dependent", effect);
}

}  // namespace

std::string render_dependents_table(const std::vector<contract::DependentResource>& dependents, ChangePhase phase) {
  if (dependents.empty()) return "";
  TextTable table(translate_table_headers({"DEPENDENT", "NAME", "SCOPE", "STATE"}));
  for (const contract::DependentResource& dependent : dependents)
    table.add_row({translate_term("dependent", dependent.kind), dependent.name, dependent.scope,
                   format_dependent_effect(dependent.effect, phase)});
  return render_table(table);
}

std::string format_dependents(const std::vector<contract::DependentResource>& dependents, ChangePhase phase) {
  const auto has = [&dependents](std::string_view kind, std::string_view effect) {
    return std::ranges::any_of(dependents, [&](const contract::DependentResource& dependent) {
      return dependent.kind == kind && dependent.effect == effect;
    });
  };
  std::string text = render_dependents_table(dependents, phase);
  if (has("access_key", "kept")) {
    text += tr(
        "Application access keys stay valid, and the user may have copies. Give the applications new ones, then run: "
        "config-center key delete ID\n");
  }
  if (has("access_key", "ended") || has("access_key", "paused"))
    text += tr("Pipelines need new access keys: config-center key add APP --environment ENV --role ROLE\n");
  if (has("subscription", "paused"))
    text += tr("Check the receiver of each paused subscription, then run: config-center notify set NAME --resume\n");
  return text;
}

Result<> print_dry_run_with_dependents(Session& session, std::string_view dry_run_message,
                                       const std::vector<contract::DependentResource>& dependents) {
  if (dependents.empty()) return session.print_dry_run(dry_run_message);
  return session.print({{"dry_run", true},
                        {"would", format_would_field(dry_run_message)},
                        {"dependents", contract::to_json(dependents)}},
                       format_dry_run(dry_run_message) + format_dependents(dependents, ChangePhase::planned));
}

}  // namespace cc::cli
