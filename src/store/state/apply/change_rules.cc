#include "store/state/apply/change_rules.h"

#include <fmt/format.h>

#include "base/text/text.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/freezes.h"
#include "store/state/apply/json_text.h"

namespace cc::state {
namespace {

std::unexpected<Error> frozen(const std::string& environment, const Frozen& freeze) {
  const std::string until = format_time(freeze.until);
  return fail(Code::permission_denied,
              fmt::format("{} takes no changes until {}{}. Publish after that, or give the reason of an emergency "
                          "(config-center: --emergency TEXT)",
                          environment, until, freeze.reason.empty() ? "" : ": " + printable(freeze.reason)),
              json_text({{"rule", "freeze"}, {"until", until}, {"reason", freeze.reason}}));
}

std::unexpected<Error> not_approved(const ApplyContext& context, const std::string& environment, std::uint32_t needed) {
  const std::string asked = fmt::format("{} approval{}", needed, needed == 1 ? "" : "s");
  if (!context.reviewed) {
    return fail(Code::permission_denied,
                fmt::format("changes in {} need {}: open a change request (config-center change open, or POST "
                            "/v1/change-requests)",
                            environment, asked),
                json_text({{"rule", "approvals"}, {"approvals", 0}, {"needed", needed}}));
  }
  const ReviewedChange& change = *context.reviewed;
  if (change.hidden) {
    return fail(Code::permission_denied,
                fmt::format("change request {0} has {1} of {2}. It has secret configs: a user who may publish and see "
                            "them (permission reveal), and has not changed the request, approves it with config-center "
                            "change approve {0}",
                            change.number, change.approvals, asked),
                json_text({{"rule", "approvals"}, {"approvals", change.approvals}, {"needed", needed}}));
  }
  return fail(Code::permission_denied,
              fmt::format("change request {0} has {1} of {2}: somebody who may publish there, and has not changed it, "
                          "approves it with config-center change approve {0}",
                          change.number, change.approvals, asked),
              json_text({{"rule", "approvals"}, {"approvals", change.approvals}, {"needed", needed}}));
}

}  // namespace

AllChangeRules read_change_rules(Database& database) {
  AllChangeRules all;
  Rows rows =
      database.query("SELECT name, approvals, freezes FROM environment WHERE approvals <> 0 OR length(freezes) <> 0");
  while (rows.next()) {
    all.emplace(rows.text(0), ChangeRules{.approvals = static_cast<std::uint32_t>(rows.number(1)),
                                          .freezes = read_freezes(rows.view(2))});
  }
  return all;
}

Result<> check_change_allowed(const ApplyContext& context, const std::string& environment, std::optional<Wall> when) {
  const auto rules = context.cursor.change_rules.find(environment);
  if (rules == context.cursor.change_rules.end() || !context.command.emergency().empty()) return {};
  const auto freeze = frozen_at(rules->second.freezes, when.value_or(context.now()));
  if (freeze) return frozen(environment, *freeze);
  const std::uint32_t approvals = context.reviewed ? context.reviewed->approvals : 0;
  if (approvals < rules->second.approvals) return not_approved(context, environment, rules->second.approvals);
  return {};
}

}  // namespace cc::state
