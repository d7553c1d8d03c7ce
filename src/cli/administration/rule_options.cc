#include "cli/administration/rule_options.h"

#include <utility>

#include <CLI/CLI.hpp>

#include "base/clock.h"
#include "cli/configs/time_option.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/releases/gray_targeting.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/gray/gray.h"
#include "model/weakened_rules.h"

namespace cc::cli {
namespace {

Result<RolloutStepsUpdate> build_steps_change(const ChangeRuleOptions& options) {
  if (options.rollout_steps == std::vector<std::string>{"none"}) return RolloutStepsUpdate{};
  TRY(const contract::StepPlan plan, parse_step_plan(options.rollout_steps, options.step_interval));
  auto steps = contract::to_gray_steps(plan);
  if (!steps) return usage_error(std::move(steps).error());
  return RolloutStepsUpdate{.value = RequiredRolloutSteps::from_gray_steps(*steps)};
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
  command
      .add_option(
          "--steps", options.rollout_steps,
          "Roll out each change in steps: default, none, or a number of instances and percentages: 1,10%,50%,100%")
      ->type_name("STEP,...")
      ->delimiter(',');
  command.add_option("--every", options.step_interval, "Duration of each step; default: 1m")
      ->type_name("DURATION")
      ->needs("--steps");
}

void add_no_freezes_flag(CLI::App& command, ChangeRuleOptions& options) {
  command.add_flag("--no-freezes", options.clear_freezes,
                   "Remove existing freeze times, keeping only those in this command");
}

Result<EnvironmentUpdate> apply_change_rule_options(EnvironmentUpdate update, const ChangeRuleOptions& options) {
  update.approvals = options.required_approvals;
  if (!options.rollout_steps.empty()) {
    TRY(update.steps, build_steps_change(options));
  }
  std::vector<FreezeWindow>& freezes = options.clear_freezes ? update.freezes.emplace() : update.added_freezes;
  for (const std::string& spec : options.freezes) {
    TRY(freezes.emplace_back(), parse_freeze_window(spec, SystemClock().wall_time()));
  }
  return update;
}

Result<> confirm_if_rules_weakened(Session& session, const Environment& before, const EnvironmentUpdate& update) {
  const Environment after{.refuse_warnings = update.refuse_warnings.value_or(before.refuse_warnings),
                          .approvals = static_cast<std::uint32_t>(update.approvals.value_or(before.approvals)),
                          .freezes = update.freezes.value_or(before.freezes),
                          .steps = update.steps ? update.steps->value : before.steps,
                          .exempt_applications = update.exempt_applications.value_or(before.exempt_applications)};
  const std::vector<std::string> rules = find_weakened_rules(before, after, SystemClock().wall_time());
  if (rules.empty() || !is_stdin_tty()) return {};
  return session.confirm(tr("weaken the rules of {} ({})", before.name, format_list(rules)));
}

}  // namespace cc::cli
