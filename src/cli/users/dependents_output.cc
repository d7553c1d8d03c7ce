#include "cli/users/dependents_output.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <boost/json.hpp>

#include "base/text/table.h"
#include "cli/table_output.h"
#include "cli/translated.h"
#include "cli/yaml.h"

namespace cc::cli {

std::string dependents_text(const boost::json::value& answer) {
  const boost::json::value* const member = answer.is_object() ? answer.get_object().if_contains("dependents") : nullptr;
  if (member == nullptr || !member->is_array()) return "";
  const boost::json::array& all = member->get_array();
  Table table(columns({"DEPENDENT", "NAME", "PLACE", "STATE"}));
  for (const boost::json::value& each : all) {
    table.add({translated_word("dependent", member_text(each, "kind")), member_text(each, "name"),
               member_text(each, "scope"), translated_word("dependent", member_text(each, "effect"))});
  }
  const auto has = [&all](std::string_view kind, std::string_view effect) {
    return std::ranges::any_of(all, [&](const boost::json::value& each) {
      return member_text(each, "kind") == kind && member_text(each, "effect") == effect;
    });
  };
  std::string text = table_text(table);
  if (has("access_key", "kept")) {
    text += translated(
        "Keys of applications stay valid, and the user may have copies. Give the applications new keys, then run: "
        "config-center key revoke ID\n");
  }
  if (has("access_key", "ended") || has("access_key", "paused"))
    text += translated("Pipelines need new keys: config-center key create APP --role ROLE\n");
  if (has("subscription", "paused"))
    text += translated(
        "Check the receiver of each paused subscription, then run: config-center notify set NAME --resume\n");
  return text;
}

Result<> print_checked_with_dependents(Session& session, http::ClientRequest request, std::string_view what) {
  request.target += "?dry_run=true";
  TRY(const boost::json::value answer, session.call_json(std::move(request)));
  if (!answer.is_object() || !answer.get_object().contains("dependents")) return session.print_dry_run(what);
  return session.print({{"dry_run", true}, {"would", what}, {"dependents", answer.at("dependents")}},
                       [&] { return translated("would {}; nothing was changed\n", what) + dependents_text(answer); });
}

}  // namespace cc::cli
