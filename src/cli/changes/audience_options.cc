#include "cli/changes/audience_options.h"

#include <cstdlib>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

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
  TRY(const std::uint32_t share, percent_to_share(percent));
  return contract::Percent{share};
}

// "default", or percentages such as "10%", of which the first can be a number of instances.
Result<contract::StepsRequest> parse_steps_option(const std::vector<std::string>& steps) {
  if (steps == std::vector<std::string>{"default"}) {
    const contract::StepsResponse defaults = contract::to_steps_response(Steps::defaults());
    return contract::StepsRequest{.instances = defaults.instances, .percents = defaults.percents, .then_publish = true};
  }
  contract::StepsRequest request;
  if (steps.empty()) return request;
  request.instances = 0;
  request.percents.emplace();
  for (const std::string& step : steps) {
    const auto count = parse_uint(step, "--steps");
    if (step.ends_with('%')) {
      TRY(request.percents->emplace_back(), parse_percent_option(step));
    } else if (&step == &steps.front() && count && *count > 0) {
      request.instances = *count;
    } else {
      return usage_error(
          tr("{} is not a valid step: use percentages, after an optional number of instances, such as 1,10%,100%",
             quote_for_message(step)));
    }
  }
  return request;
}

Result<std::optional<contract::Nullable<contract::GuardRequest>>> build_guard(const StepOptions& options) {
  using NullableGuard = contract::Nullable<contract::GuardRequest>;
  if (options.no_guard) return NullableGuard{};
  contract::GuardRequest guard{.prometheus_url = options.prometheus_url,
                               .query = options.guard_query,
                               .webhook_url = options.webhook_url,
                               .on_failure = options.on_failure};
  if (options.no_guard_token) guard.token = "";
  if (!options.token_file.empty()) {
    TRY(const std::string text, read_file_or_stdin(options.token_file));
    guard.token = trim(std::string_view(text).substr(0, text.find_first_of("\r\n")));
    if (guard.token->empty()) return usage_error(tr("the first line of {} contains no token", options.token_file));
  }
  if (contract::to_json(guard).as_object().empty()) return std::nullopt;
  return NullableGuard{std::move(guard)};
}

std::unexpected<Error> missing_steps_error() {
  return usage_error(tr("the next steps are missing: --steps default, or --steps 1,25%,100% --every 30m"));
}

// Returns nullopt, which keeps the list, if the option is absent and `clears` is not set.
std::optional<std::vector<std::string>> build_selection(const std::vector<std::string>& values, bool clears) {
  return values.empty() && !clears ? std::nullopt : std::optional(values);
}

}  // namespace

void add_step_options(CLI::App& command, StepOptions& options, const std::string& steps_help) {
  command.add_option("--steps", options.steps, steps_help)->delimiter(',')->allow_extra_args(false)->type_name("STEPS");
  command.add_option("--every", options.interval, "Duration of each step; default: 1m")->type_name("DURATION");
  command
      .add_option("--bake", options.bake_time,
                  "How long a published change can still roll itself back; default for a policy: ten steps")
      ->type_name("DURATION");
  command.add_flag("--no-auto-rollback", options.no_auto_rollback,
                   "Only raise an alert if a change fails while baking");
  command.add_flag("--auto-rollback", options.auto_rollback, "Roll back a change that fails while baking (default)")
      ->excludes("--no-auto-rollback");
  command.add_flag("--wait-for-restart", options.wait_for_restart,
                   "Hold the steps until a process has started with the keys that are only read at a start");
  command.add_flag("--no-wait-for-restart", options.no_wait_for_restart, "Do not wait for that (default)")
      ->excludes("--wait-for-restart");
  CLI::Option* prometheus = command
                                .add_option("--guard-prometheus", options.prometheus_url,
                                            "URL of a Prometheus server that is queried before and during each step")
                                ->type_name("URL");
  command.add_option("--guard-query", options.guard_query, "Query that returns results only if there is a problem")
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
      .add_option("--on-failure", options.on_failure, "Action if the guard reports a problem: pause (default) or stop")
      ->check(one_of({"pause", "stop"}))
      ->type_name("WHAT");
  command.add_flag("--no-guard-token", options.no_guard_token, "Remove the token of the guard")
      ->excludes("--guard-token-file");
  command.add_flag("--no-guard", options.no_guard, "Remove the guard")
      ->excludes("--guard-prometheus", "--guard-query", "--guard-webhook", "--guard-token-file", "--on-failure");
}

Result<std::optional<contract::NullableSteps>> build_steps(const StepOptions& options,
                                                           std::optional<bool> then_publish) {
  const bool is_none = options.steps == std::vector<std::string>{"none"};
  TRY(contract::StepsRequest steps, parse_steps_option(is_none ? std::vector<std::string>() : options.steps));
  steps.interval = options.interval;
  steps.bake_time = options.bake_time == "default" ? "" : options.bake_time;
  if (options.auto_rollback || options.no_auto_rollback) steps.auto_rollback = options.auto_rollback;
  if (options.wait_for_restart || options.no_wait_for_restart) steps.waits_for_restart = options.wait_for_restart;
  if (then_publish) steps.then_publish = then_publish;
  TRY(steps.guard, build_guard(options));
  if (contract::to_json(steps).as_object().empty())
    return is_none ? std::optional(contract::NullableSteps{}) : std::nullopt;
  if (is_none) return missing_steps_error();
  return contract::NullableSteps{std::move(steps)};
}

Result<> check_steps_are_named(const std::optional<contract::NullableSteps>& steps, bool has_steps) {
  if (has_steps || !steps || !steps->value || steps->value->percents || steps->value->then_publish == true) return {};
  return missing_steps_error();
}

void add_audience_options(CLI::App& command, AudienceOptions& options) {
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
  command.add_flag("--for-all", options.for_all,
                   "Stop targeting specific labels, addresses and instances, except those in this command");
  command
      .add_option("--name", options.name,
                  "Name of the gray release, such as canary. It replaces the one with this name, and takes over its "
                  "audience")
      ->type_name("NAME");
  add_step_options(command, options.steps,
                   "Widen the audience automatically: none, or steps such as 1,10%,50%,100%, where 1 is an instance "
                   "count. default means these with --then-publish");
  command.add_flag("--then-publish", options.then_publish, "After the last step, publish the change to all instances");
  command.add_flag("--no-then-publish", options.no_then_publish, "Keep the audience of the last step")
      ->excludes("--then-publish");
}

Result<std::optional<contract::Targeting>> build_targeting(const AudienceOptions& options) {
  contract::Targeting targeting{.name = options.name};
  const bool names_end = options.then_publish || options.no_then_publish;
  TRY(targeting.steps, build_steps(options.steps, names_end ? std::optional(options.then_publish) : std::nullopt));
  // Named instances are the first step.
  if (targeting.steps && targeting.steps->value && !options.instances.empty()) targeting.steps->value->instances = 0;
  if (!options.percent.empty()) {
    TRY(targeting.percent, parse_percent_option(options.percent));
  }
  targeting.labels = build_selection(options.labels, options.for_all);
  targeting.ip_ranges = build_selection(options.addresses, options.for_all);
  targeting.members = build_selection(options.instances, options.for_all);
  return targeting.is_empty() ? std::nullopt : std::optional(std::move(targeting));
}

}  // namespace cc::cli
