#include "cli/releases/gray_targeting.h"

#include <cstdlib>
#include <optional>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "model/quote.h"

namespace cc::cli {
namespace {

// "20", "20%", "12.5".
Result<contract::Percent> parse_percent_option(std::string text) {
  if (text.ends_with('%')) text.pop_back();
  char* end = nullptr;
  const double percent = std::strtod(text.c_str(), &end);
  if (text.empty() || *end != '\0' || !(percent > 0 && percent <= 100))
    return usage_error(
        tr("{} is not a valid percentage: use a number up to 100, such as 20 or 12.5", quote_for_message(text)));
  TRY(const std::uint32_t slots, percent_to_slots(percent));
  return contract::Percent{slots};
}

// nullopt without steps.
Result<std::optional<contract::NullableSteps>> build_gray_steps(const TargetingOptions& options,
                                                                contract::StepPlan plan) {
  plan.then_promote = plan.then_promote || options.then_promote;
  if (plan.percents.empty() && !plan.then_promote) {
    const bool guarded = !options.prometheus_url.empty() || !options.webhook_url.empty() || !options.token_file.empty();
    if (guarded || plan.instances != 0 || !options.step_interval.empty() || !options.on_failure.empty())
      return usage_error(tr("the next steps are missing: --steps default, or --steps 1,25%,100% --every 30m"));
    return std::nullopt;
  }
  plan.on_failure = options.on_failure;
  plan.prometheus_url = options.prometheus_url;
  plan.query = options.guard_query;
  plan.webhook_url = options.webhook_url;
  contract::StepsRequest steps{.plan = std::move(plan)};
  if (!options.token_file.empty()) {
    TRY(const std::string text, read_file_or_stdin(options.token_file));
    const std::string token(trim(std::string_view(text).substr(0, text.find_first_of("\r\n"))));
    if (token.empty()) return usage_error(tr("the first line of {} contains no token", options.token_file));
    steps.token = token;
  }
  return contract::NullableSteps{std::move(steps)};
}

}  // namespace

Result<contract::StepPlan> parse_step_plan(const std::vector<std::string>& steps, const std::string& step_interval) {
  contract::StepPlan plan;
  if (steps == std::vector<std::string>{"default"}) {
    plan = contract::to_step_plan(GraySteps::defaults());
  } else {
    for (const std::string& step : steps) {
      const auto count = parse_uint(step, "--steps");
      if (step.ends_with('%')) {
        TRY(plan.percents.emplace_back(), parse_percent_option(step));
      } else if (&step == &steps.front() && count && *count > 0) {
        plan.instances = *count;
      } else {
        return usage_error(
            tr("{} is not a valid step: use percentages, after an optional number of instances, such as 1,10%,100%",
               quote_for_message(step)));
      }
    }
  }
  plan.interval = step_interval;
  return plan;
}

void add_targeting_options(CLI::App& command, TargetingOptions& options) {
  command
      .add_option("--percent", options.percent,
                  "Percentage of instances; raising it keeps the instances that already have the gray release")
      ->type_name("PERCENT");
  command
      .add_option("--label", options.labels,
                  "Target instances with this label; any one label or address is enough. An application's instances "
                  "have application=NAME")
      ->allow_extra_args(false)
      ->type_name("LABEL");
  command
      .add_option("--address", options.addresses,
                  "Only instances with these addresses: 10.0.0.7, 10.0.0.0/24, 10.0.0.10-10.0.0.20")
      ->allow_extra_args(false)
      ->type_name("ADDRESS");
  command
      .add_option("--instance", options.instances,
                  "Always include this instance, regardless of the percentage: its name or address")
      ->allow_extra_args(false)
      ->type_name("NAME");
  command
      .add_option("--steps", options.steps,
                  "Widen the rollout automatically. default means 1,10%,50%,100% with --then-promote, where 1 is an "
                  "instance count")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("STEPS");
  command.add_option("--every", options.step_interval, "Duration of each step; default: 1m")->type_name("DURATION");
  command.add_flag("--then-promote", options.then_promote, "After the last step, publish the content to all instances");
  CLI::Option* prometheus = command
                                .add_option("--guard-prometheus", options.prometheus_url,
                                            "URL of a Prometheus server that is queried before and during each step")
                                ->type_name("URL");
  command.add_option("--guard-query", options.guard_query, "Query that returns results only if there is a problem")
      ->needs(prometheus)
      ->type_name("PROMQL");
  command
      .add_option("--guard-webhook", options.webhook_url,
                  "URL to check instead: status 200 means success, 409 a problem")
      ->excludes(prometheus)
      ->type_name("URL");
  command
      .add_option(
          "--guard-token-file", options.token_file,
          "File with a bearer token for the guard; put a password in its URL instead: https://USER:PASSWORD@HOST")
      ->type_name("FILE");
  command
      .add_option("--on-failure", options.on_failure,
                  "Action if the guard reports a problem: hold (default) or abandon")
      ->check(one_of({"hold", "abandon"}))
      ->type_name("WHAT");
}

Result<contract::GrayTargeting> build_gray_targeting(const TargetingOptions& options, bool is_new) {
  contract::GrayTargeting targeting;
  TRY(contract::StepPlan plan, parse_step_plan(options.steps, options.step_interval));
  if (!options.instances.empty()) plan.instances = 0;  // they are the first step
  if (!options.percent.empty()) {
    TRY(targeting.percent, parse_percent_option(options.percent));
  } else if (is_new && plan.instances == 0 && options.instances.empty() && !plan.percents.empty()) {
    targeting.percent = plan.percents.front();  // the first step starts now
    plan.percents.erase(plan.percents.begin());
  }
  TRY(targeting.steps, build_gray_steps(options, std::move(plan)));
  if (!options.labels.empty() || !options.addresses.empty() || !options.instances.empty()) {
    targeting.labels = options.labels;
    targeting.ip_ranges = options.addresses;
    if (!options.instances.empty()) targeting.members = options.instances;
  }
  return targeting;
}

void warn_no_matching_instances(Session& session, const std::string& gray_name) {
  session.add_notice(tr("warning: {} matches no instance known to this server", gray_name));
}

}  // namespace cc::cli
