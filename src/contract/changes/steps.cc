#include "contract/changes/steps.h"

#include <boost/json.hpp>

#include "base/text/text.h"
#include "contract/changes/errors.h"

namespace cc::contract {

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
                      "the URLs, followed by /… if there is more, and only with permission to publish. Sending such a "
                      "URL back keeps the stored one"},
      member<&T::prometheus_url>("prometheus_url", "It can contain USER:PASSWORD@").omit_empty(),
      member<&T::query>("query", "A query that returns results only in case of failure").omit_empty(),
      member<&T::webhook_url>("webhook_url", "Used instead of Prometheus, with POST: 200 means success, 409 failure")
          .omit_empty(),
      member<&T::on_failure>("on_failure", "Default: pause").omit_empty().with_schema(R"({"enum": ["pause", "stop"]})"),
      member<&T::token>("token", "A bearer token. It is stored encrypted, and never returned").omit_empty());
}

RecordDescriptor describe(TypeTag<StepsRequest> tag) {
  using T = StepsRequest;
  return make_descriptor(
      tag,
      {.description = "Without `instances`, `percents` and `then_publish`, the steps are 1 instance, 10, 50 and 100 %, "
                      "and then the change is published"},
      member<&T::instances>("instances", "The number of instances in the first step; the server chooses them")
          .omit_empty()
          .with_schema(R"({"maximum": 100})"),
      member<&T::percents>("percents", "The percentages of the other steps").omit_empty(),
      member<&T::interval>("interval", "The duration of each step: 30m. Default: 1m").omit_empty(),
      member<&T::bake_time>("bake_time",
                            "How long the change is watched after it is published. Default: for required steps ten "
                            "intervals, at most 1h; otherwise not at all")
          .omit_empty(),
      member<&T::auto_rollback>("auto_rollback", "false: a failure while baking only raises an alert. Default: true"),
      member<&T::then_publish>("then_publish", "Publish after the last step. Required steps always do").omit_empty(),
      member<&T::guard>("guard"));
}

Result<Steps> to_steps(const StepsRequest& request) {
  constexpr std::uint64_t kMaxInstances = 100;
  if (request.instances > kMaxInstances) return fail(errors::FirstStepTooLarge{.limit = kMaxInstances});
  Steps steps{.instance_count = static_cast<std::uint32_t>(request.instances),
              .interval = Steps::kDefaultInterval,
              .publish = request.then_publish};
  for (const Percent percent : request.percents)
    steps.shares.push_back(percent.share);
  if (steps.instance_count == 0 && steps.shares.empty() && !steps.publish) steps = Steps::defaults();
  steps.auto_rollback = request.auto_rollback.value_or(true);
  if (!request.interval.empty()) {
    TRY(steps.interval, parse_duration(request.interval));
  }
  if (!request.bake_time.empty()) {
    TRY(steps.bake_time, parse_duration(request.bake_time));
  }
  if (const std::optional<GuardSettings>& guard = request.guard) {
    if (!guard->on_failure.empty() && guard->on_failure != "pause" && guard->on_failure != "stop")
      return fail(errors::InvalidOnFailure{});
    steps.guards.push_back({.prometheus_url = guard->prometheus_url,
                            .query = guard->query,
                            .webhook_url = guard->webhook_url,
                            .encrypted_credentials = guard->token,
                            .stop_on_failure = guard->on_failure == "stop"});
  }
  return steps;
}

const Codec& get_codec(TypeTag<NullableSteps>) {
  static constexpr Codec kCodec{
      .kind = Codec::Kind::any,
      .encode = [](const void* value) { return to_json(static_cast<const NullableSteps*>(value)->value); },
      .decode = [](const json::value& input, void* out, std::string_view name, DecodeMode mode) -> Result<> {
        if (input.is_null()) return {};
        TRY(static_cast<NullableSteps*>(out)->value, from_json<StepsRequest>(input, mode, name));
        return {};
      },
      .make_schema =
          [](json::object& named_schemas) {
            json::object schema = get_codec(TypeTag<StepsRequest>()).make_schema(named_schemas);
            schema["type"] = json::array{"object", "null"};
            return schema;
          }};
  return kCodec;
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
      member<&T::then_publish>("then_publish", "false: the change keeps the audience of the last step"),
      member<&T::guards>("guards", "An environment, a team and a person can each add one").omit_empty());
}

StepsResponse to_steps_response(const Steps& steps) {
  StepsResponse response{.instances = steps.instance_count,
                         .interval = format_duration(steps.interval),
                         .bake_time = steps.bake_time.count() == 0 ? "" : format_duration(steps.bake_time),
                         .auto_rollback = steps.auto_rollback,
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
