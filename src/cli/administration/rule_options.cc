#include "cli/administration/rule_options.h"

#include <utility>

#include <CLI/CLI.hpp>

#include "base/clock.h"
#include "cli/configs/time_option.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "model/weakened_rules.h"

namespace cc::cli {
namespace {

// The server never shows a guard's whole URL or its token, so a client cannot tell whether they change.
Environment without_guard_addresses(Environment rules) {
  if (!rules.steps) return rules;
  for (Guard& guard : rules.steps->guards)
    guard = {.query = guard.query, .stop_on_failure = guard.stop_on_failure};
  return rules;
}

// Returns the steps that `request` leads to, except for the address of the guard.
Result<std::optional<Steps>> predict_steps(const std::optional<contract::NullableSteps>& request,
                                           const std::optional<Steps>& before) {
  if (!request) return before;
  if (!request->value) return std::nullopt;
  TRY(Steps steps, contract::merge_policy_steps(*request->value, before));
  const auto& named = request->value->guard;
  if (!named || steps.guards.empty()) return steps;
  if (!named->value) {
    steps.guards.clear();
    return steps;
  }
  Guard& guard = steps.guards.front();
  guard.query = named->value->query.value_or(named->value->webhook_url ? "" : guard.query);
  if (named->value->on_failure) guard.stop_on_failure = named->value->on_failure == "stop";
  return steps;
}

}  // namespace

void add_change_rule_options(CLI::App& command, ChangeRuleOptions& options) {
  command
      .add_option("--approvals", options.required_approvals,
                  "Number of approvals that a change needs before it is published; 0: no review")
      ->type_name("N")
      ->check(in_range(0, 10));
  command
      .add_option("--freeze", options.freezes,
                  "Block changes during this period: 'FROM/UNTIL REASON', or weekly: 'Fri 16:00-Mon 08:00 ZONE "
                  "REASON'; may be repeated, and adds to the existing freeze times")
      ->type_name("TIMES")
      ->allow_extra_args(false);
  add_step_options(
      command, options.steps,
      "Roll out each change in steps: default, none, or a number of instances and percentages: 1,10%,50%,100%");
}

void add_no_freezes_flag(CLI::App& command, ChangeRuleOptions& options) {
  command.add_flag("--no-freezes", options.clear_freezes,
                   "Remove existing freeze times, keeping only those in this command");
}

Result<contract::PutEnvironmentRequest> apply_change_rule_options(contract::PutEnvironmentRequest request,
                                                                  const ChangeRuleOptions& options) {
  EnvironmentUpdate& update = request.values;
  update.approvals = options.required_approvals;
  TRY(request.edits.steps, build_steps(options.steps));
  if (auto valid = predict_steps(request.edits.steps, std::nullopt); !valid)
    return usage_error(std::move(valid).error());
  std::vector<FreezeWindow>& freezes = options.clear_freezes ? update.freezes.emplace() : update.added_freezes;
  for (const std::string& spec : options.freezes) {
    TRY(freezes.emplace_back(), parse_freeze_window(spec, SystemClock().wall_time()));
  }
  return request;
}

Result<> confirm_if_rules_weakened(Session& session, const Environment& before,
                                   const contract::PutEnvironmentRequest& request) {
  const EnvironmentUpdate& update = request.values;
  TRY(const std::optional<Steps> steps, predict_steps(request.edits.steps, before.steps));
  const Environment after{
      .refuse_warnings = update.refuse_warnings.value_or(before.refuse_warnings),
      .approvals = static_cast<std::uint32_t>(update.approvals.value_or(before.approvals)),
      .freezes = update.freezes.value_or(before.freezes),
      .steps = steps,
      .exempt_applications = request.added_exemptions,
      .declared_applications_only = update.declared_applications_only.value_or(before.declared_applications_only),
      .allow_quick_rollback = update.allow_quick_rollback.value_or(before.allow_quick_rollback)};
  const std::vector<std::string> rules =
      find_weakened_rules(without_guard_addresses(before), without_guard_addresses(after), SystemClock().wall_time());
  if (rules.empty() || !is_stdin_tty()) return {};
  return session.confirm(tr("Really weaken the rules of {} ({})?", before.name, format_list(rules)));
}

}  // namespace cc::cli
