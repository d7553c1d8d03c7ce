#include "contract/changes/steps.h"

#include <boost/json.hpp>

#include "base/text/text.h"
#include "contract/changes/errors.h"

namespace cc::contract {
namespace {

Result<std::chrono::milliseconds> parse_duration_or(const std::string& text, std::chrono::milliseconds if_empty) {
  if (text.empty()) return if_empty;
  return parse_duration(text);
}

}  // namespace

const Codec& get_codec(TypeTag<Percent>) {
  static constexpr Codec kCodec{
      .kind = Codec::Kind::number,
      // A double would be written as 2E1.
      .encode =
          [](const void* value) {
            const std::uint32_t share = static_cast<const Percent*>(value)->share;
            return share % 100 == 0 ? json::value(share / 100) : json::value(static_cast<double>(share) / 100);
          },
      .decode = [](const json::value& input, void* out, std::string_view, DecodeMode mode) -> Result<> {
        if (mode == DecodeMode::lenient && input.to_number<double>() == 0) return {};  // The audience has only members.
        TRY(static_cast<Percent*>(out)->share, percent_to_share(input.to_number<double>()));
        return {};
      },
      .make_schema = [](json::object&) { return json::object{{"type", "number"}, {"minimum", 0}, {"maximum", 100}}; }};
  return kCodec;
}

RecordDescriptor describe(TypeTag<GuardSettings> tag) {
  using T = GuardSettings;
  return make_descriptor(
      tag,
      {.name = "Guard",
       .description = "Monitoring that is queried before each step and in between. Responses have only the servers of "
                      "the URLs, followed by /… if there is more, and only with permission to publish"},
      member<&T::prometheus_url>("prometheus_url").omit_empty(),
      member<&T::query>("query", "A query that returns results only in case of failure").omit_empty(),
      member<&T::webhook_url>("webhook_url", "Used instead of Prometheus").omit_empty(),
      member<&T::on_failure>("on_failure").omit_empty().with_schema(R"({"enum": ["pause", "stop"]})"),
      member<&T::token>("token", "Never returned").omit_empty());
}

RecordDescriptor describe(TypeTag<GuardRequest> tag) {
  using T = GuardRequest;
  return make_descriptor(
      tag,
      {.description = "Monitoring that is queried before each step and in between. Absent members stay unchanged, and "
                      "so does a URL that ends with /…, as in responses. null removes the guard"},
      member<&T::prometheus_url>("prometheus_url", "It can contain USER:PASSWORD@"),
      member<&T::query>("query", "A query that returns results only in case of failure"),
      member<&T::webhook_url>("webhook_url", "Used instead of Prometheus, with POST: 200 means success, 409 failure"),
      member<&T::on_failure>("on_failure", "Default: pause").with_schema(R"({"enum": ["pause", "stop"]})"),
      member<&T::token>("token",
                        R"(A bearer token; "": none. It is stored encrypted, and never returned. Required with a URL )"
                        "if the guard has a token"));
}

RecordDescriptor describe(TypeTag<StepsRequest> tag) {
  using T = StepsRequest;
  return make_descriptor(
      tag,
      {.description = "Absent members stay unchanged. New steps without `instances`, `percents` and `then_publish` are "
                      "1 instance, 10, 50 and 100 %, and then the change is published"},
      member<&T::instances>("instances", "The number of instances in the first step, which the server chooses; 0: none")
          .with_schema(R"({"maximum": 100})"),
      member<&T::percents>("percents", "The percentages of the other steps"),
      member<&T::interval>("interval", R"(The duration of each step: 30m. "": the default, 1m)"),
      member<&T::bake_time>("bake_time",
                            R"(How long the change is watched after it is published. "": the default, which is for )"
                            "required steps ten intervals, at most 1h; otherwise not at all"),
      member<&T::auto_rollback>("auto_rollback", "false: a failure while baking only raises an alert. Default: true"),
      member<&T::waits_for_restart>(
          "wait_for_restart",
          "If programs read a changed key only at their start, the steps wait until one has started with it"),
      member<&T::then_publish>("then_publish", "Publish after the last step. Required steps always do"),
      member<&T::guard>("guard"));
}

Result<Steps> merge_steps(const StepsRequest& request, const std::optional<Steps>& before) {
  constexpr std::uint64_t kMaxInstances = 100;
  if (request.instances > kMaxInstances) return fail(errors::FirstStepTooLarge{.limit = kMaxInstances});
  Steps steps = before.value_or(Steps{.interval = Steps::kDefaultInterval, .publish = false});
  if (request.instances) steps.instance_count = static_cast<std::uint32_t>(*request.instances);
  if (request.percents) {
    steps.shares.clear();
    for (const Percent percent : *request.percents)
      steps.shares.push_back(percent.share);
  }
  steps.publish = request.then_publish.value_or(steps.publish);
  if (!before && steps.instance_count == 0 && steps.shares.empty() && !steps.publish) steps = Steps::defaults();
  steps.auto_rollback = request.auto_rollback.value_or(steps.auto_rollback);
  steps.waits_for_restart = request.waits_for_restart.value_or(steps.waits_for_restart);
  if (request.interval) {
    TRY(steps.interval, parse_duration_or(*request.interval, Steps::kDefaultInterval));
  }
  if (request.bake_time) {
    TRY(steps.bake_time, parse_duration_or(*request.bake_time, {}));
  }
  return steps;
}

Result<Steps> merge_policy_steps(StepsRequest request, const std::optional<Steps>& before) {
  request.then_publish.reset();  // Alone, it would mean no steps at all.
  TRY(Steps steps, merge_steps(request, before));
  if (steps.instance_count == 0 && steps.shares.empty()) {
    steps.instance_count = Steps::defaults().instance_count;
    steps.shares = Steps::defaults().shares;
  }
  steps.publish = true;
  return steps;
}

RecordDescriptor describe(TypeTag<StepsResponse> tag) {
  using T = StepsResponse;
  return make_descriptor(
      tag, {.name = "Steps", .description = "The steps in which the audience of a change widens by itself"},
      member<&T::instances>("instances", "The number of instances in the first step").omit_empty(),
      member<&T::percents>("percents", "The percentages of the other steps, including those already taken"),
      member<&T::interval>("interval", "The duration of each step"),
      member<&T::bake_time>("bake_time", "How long the change is watched after it is published; absent: the default")
          .omit_empty(),
      member<&T::auto_rollback>("auto_rollback", "false: a failure while baking only raises an alert"),
      member<&T::waits_for_restart>(
          "wait_for_restart",
          "If programs read a changed key only at their start, the steps wait until one has started with it")
          .omit_empty(),
      member<&T::then_publish>("then_publish", "false: the change keeps the audience of the last step"),
      member<&T::guards>("guards", "An environment, a team and a person can each add one").omit_empty());
}

StepsResponse to_steps_response(const Steps& steps) {
  StepsResponse response{.instances = steps.instance_count,
                         .interval = format_duration(steps.interval),
                         .bake_time = steps.bake_time.count() == 0 ? "" : format_duration(steps.bake_time),
                         .auto_rollback = steps.auto_rollback,
                         .waits_for_restart = steps.waits_for_restart,
                         .then_publish = steps.publish};
  for (const std::uint32_t share : steps.shares)
    response.percents.push_back({share});
  for (const Guard& guard : steps.guards) {
    response.guards.push_back({.prometheus_url = guard.prometheus_url,
                               .query = guard.query,
                               .webhook_url = guard.webhook_url,
                               .on_failure = guard.stop_on_failure ? "stop" : "pause"});
  }
  return response;
}

}  // namespace cc::contract
