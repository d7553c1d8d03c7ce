#include "cli/releases/gray_rollout.h"

#include <cstdlib>
#include <optional>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/option_checks.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "model/quote.h"

namespace cc::cli {
namespace {

// "20", "20%", "12.5".
Result<contract::Percent> percent_of(std::string text) {
  if (text.ends_with('%')) text.pop_back();
  char* end = nullptr;
  const double percent = std::strtod(text.c_str(), &end);
  if (text.empty() || *end != '\0' || !(percent > 0 && percent <= 100))
    return wrong_usage(
        translated("{} is not a valid percentage: use a number up to 100, such as 20 or 12.5", quote(text)));
  TRY(const std::uint32_t slots, slots_of_percent(percent));
  return contract::Percent{slots};
}

// nullopt without steps.
Result<std::optional<contract::StepsOrNone>> steps_of(const GrayRollout& rollout, contract::StepPlan plan) {
  plan.then_promote = plan.then_promote || rollout.then_promote;
  if (plan.percents.empty() && !plan.then_promote) {
    const bool guarded = !rollout.prometheus.empty() || !rollout.webhook.empty() || !rollout.token_file.empty();
    if (guarded || plan.instances != 0 || !rollout.every.empty() || !rollout.on_failure.empty())
      return wrong_usage(translated("the next steps are missing: --steps default, or --steps 1,25%,100% --every 30m"));
    return std::nullopt;
  }
  plan.on_failure = rollout.on_failure;
  plan.prometheus = rollout.prometheus;
  plan.query = rollout.query;
  plan.webhook = rollout.webhook;
  contract::WantedSteps steps{.plan = std::move(plan)};
  if (!rollout.token_file.empty()) {
    TRY(const std::string text, read_file_or_input(rollout.token_file));
    const std::string token(trim(std::string_view(text).substr(0, text.find_first_of("\r\n"))));
    if (token.empty()) return wrong_usage(translated("the first line of {} contains no token", rollout.token_file));
    steps.token = token;
  }
  return contract::StepsOrNone{std::move(steps)};
}

}  // namespace

Result<contract::StepPlan> step_plan_of(const std::vector<std::string>& steps, const std::string& every) {
  contract::StepPlan plan;
  if (steps == std::vector<std::string>{"default"}) {
    plan = contract::plan_of(GraySteps::usual());
  } else {
    for (const std::string& step : steps) {
      const auto count = parse_uint(step, "--steps");
      if (step.ends_with('%')) {
        TRY(plan.percents.emplace_back(), percent_of(step));
      } else if (&step == &steps.front() && count && *count > 0) {
        plan.instances = *count;
      } else {
        return wrong_usage(translated(
            "{} is not a valid step: use percentages, after an optional number of instances, such as 1,10%,100%",
            quote(step)));
      }
    }
  }
  plan.every = every;
  return plan;
}

void add_rollout(CLI::App& command, GrayRollout& rollout) {
  command
      .add_option("--percent", rollout.percent,
                  "Percentage of instances; raising it keeps the instances that already have the gray release")
      ->type_name("PERCENT");
  command
      .add_option("--label", rollout.labels, "Only instances with this label, or with another given label or address")
      ->allow_extra_args(false)
      ->type_name("LABEL");
  command
      .add_option("--address", rollout.addresses,
                  "Only instances with these addresses: 10.0.0.7, 10.0.0.0/24, 10.0.0.10-10.0.0.20")
      ->allow_extra_args(false)
      ->type_name("ADDRESS");
  command
      .add_option("--instance", rollout.members, "This instance gets it, beside any percentage: its name or address")
      ->allow_extra_args(false)
      ->type_name("NAME");
  command
      .add_option("--steps", rollout.steps,
                  "Reach more instances automatically. default is 1,10%,50%,100% with --then-promote: 1 is a number "
                  "of instances")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("STEPS");
  command.add_option("--every", rollout.every, "Duration of each step; default: 1m")->type_name("DURATION");
  command.add_flag("--then-promote", rollout.then_promote,
                   "After the last step, publish the content for all instances");
  CLI::Option* prometheus = command
                                .add_option("--guard-prometheus", rollout.prometheus,
                                            "URL of a Prometheus server that is queried before and during each step")
                                ->type_name("URL");
  command.add_option("--guard-query", rollout.query, "Query that returns results only if there is a problem")
      ->needs(prometheus)
      ->type_name("PROMQL");
  command
      .add_option("--guard-webhook", rollout.webhook, "URL to check instead: status 200 means success, 409 a problem")
      ->excludes(prometheus)
      ->type_name("URL");
  command
      .add_option("--guard-token-file", rollout.token_file,
                  "File with a bearer token for the guard; a password goes into its URL: https://USER:PASSWORD@HOST")
      ->type_name("FILE");
  command
      .add_option("--on-failure", rollout.on_failure,
                  "Action if the guard reports a problem: hold (default) or abandon")
      ->check(one_of({"hold", "abandon"}))
      ->type_name("WHAT");
}

Result<contract::Rollout> rollout_of(const GrayRollout& rollout, bool starts) {
  contract::Rollout wanted;
  TRY(contract::StepPlan plan, step_plan_of(rollout.steps, rollout.every));
  if (!rollout.members.empty()) plan.instances = 0;  // they are the first step
  if (!rollout.percent.empty()) {
    TRY(wanted.percent, percent_of(rollout.percent));
  } else if (starts && plan.instances == 0 && rollout.members.empty() && !plan.percents.empty()) {
    wanted.percent = plan.percents.front();  // the first step starts now
    plan.percents.erase(plan.percents.begin());
  }
  TRY(wanted.steps, steps_of(rollout, std::move(plan)));
  if (!rollout.labels.empty() || !rollout.addresses.empty() || !rollout.members.empty()) {
    wanted.labels = rollout.labels;
    wanted.addresses = rollout.addresses;
    if (!rollout.members.empty()) wanted.members = rollout.members;
  }
  return wanted;
}

void warn_of_no_instance(Session& session, const std::string& name) {
  session.add_notice(translated("warning: {} selects none of the instances that this server knows", name));
}

}  // namespace cc::cli
