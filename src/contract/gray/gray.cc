#include "contract/gray/gray.h"

#include <boost/json.hpp>

#include "base/text/text.h"
#include "contract/configs/optional_format.h"
#include "contract/configs/release_source.h"
#include "contract/errors.h"
#include "contract/gray/errors.h"

namespace cc::contract {

const Codec& get_codec(TypeTag<Percent>) {
  static constexpr Codec kCodec{
      .kind = Codec::Kind::number,
      // A double would be written as 2E1.
      .encode =
          [](const void* value) {
            const std::uint32_t slots = static_cast<const Percent*>(value)->slots;
            return slots % 100 == 0 ? json::value(slots / 100) : json::value(static_cast<double>(slots) / 100);
          },
      .decode = [](const json::value& input, void* out, std::string_view, DecodeMode mode) -> Result<> {
        if (mode == DecodeMode::lenient && input.to_number<double>() == 0) return {};  // it has only members
        TRY(static_cast<Percent*>(out)->slots, percent_to_slots(input.to_number<double>()));
        return {};
      },
      .make_schema = [](json::object&) { return json::object{{"type", "number"}, {"minimum", 0}, {"maximum", 100}}; }};
  return kCodec;
}

namespace {

// `in_response`: it has all members but those of the guard.
RecordDescriptor describe_step_plan(bool in_response, std::string_view prometheus_description) {
  using T = StepPlan;
  const auto optional_in_request = [&](FieldBuilder<T> field) {
    return in_response ? field : std::move(field).omit_empty();
  };
  return make_descriptor(
      TypeTag<T>(), {},
      member<&T::instances>(
          "instances",
          "The number of instances in the first step; the server chooses them. Without this, `percents` and "
          "`then_promote`, the steps are 1 instance, 10, 50 and 100 %, and then the promotion")
          .omit_empty()
          .with_schema(R"({"maximum": 100})"),
      optional_in_request(member<&T::percents>("percents", "The percentages of the remaining steps")),
      optional_in_request(member<&T::interval>("every", "The duration of each step: 30m. Default: 1m")),
      optional_in_request(member<&T::on_failure>("on_failure", "What to do if the guard reports a failure")
                              .with_schema(R"({"enum": ["hold", "abandon"]})")),
      optional_in_request(member<&T::then_promote>(
          "then_promote", "Promote the gray release when the last step has lasted as long as the others")),
      member<&T::prometheus_url>("prometheus", prometheus_description).omit_empty(),
      member<&T::query>("query", "A query that returns results only in case of failure").omit_empty(),
      member<&T::webhook_url>("webhook",
                              "The URL of a webhook to use instead, with POST: 200 means success, 409 failure")
          .omit_empty());
}

Result<> require_gray_name(const GrayName& gray) {
  if (gray.name.empty()) return fail(errors::GrayNameMissing{});
  return {};
}

Result<> validate_gray_filter(const GrayFilter& filter) {
  if (filter.address && filter.prefix) return fail(errors::KeyWithPrefix{});
  return {};
}

Percent slots_to_share(const std::vector<SlotRange>& slots) {
  return {GrayRule{.slots = slots}.slot_count()};
}

Result<std::vector<SlotRange>> share_to_slots(Percent share) {
  return std::vector<SlotRange>{{.begin = 0, .end = share.slots}};
}

RecordDescriptor describe_gray_rule() {
  using T = GrayRule;
  const FieldBuilder<T> percent{
      {.name = "percent",
       .description = "The percentage of the matching instances",
       .codec = &converting_codec<std::vector<SlotRange>, Percent, slots_to_share, share_to_slots>(),
       .get_member = detail::access_member<&T::slots>}};
  return make_descriptor(
      TypeTag<T>(), {}, percent,
      member<&T::labels>(
          "labels", "Instances with any of these labels or addresses match; if both are empty, all instances match"),
      member<&T::ip_ranges>("addresses", "Addresses and address ranges"),
      member<&T::members>("members",
                          "Instances that get it in addition to the percentage, which is 0 if only they get it")
          .omit_empty(),
      member<&T::group>(
          "group",
          "The number of a change request or of a rollout. Gray releases with the same name and group select "
          "the same instances and change together")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema));
}

}  // namespace

RecordDescriptor describe(TypeTag<StepsRequest> tag) {
  static const RecordDescriptor kPlan =
      describe_step_plan(false,
                         "The URL of a Prometheus server that is queried before each step and in between. It can "
                         "contain USER:PASSWORD@. The shortened URL from a response keeps the current guard");
  return make_descriptor(
      tag, {}, flattened_member<&StepsRequest::plan>(kPlan),
      member<&StepsRequest::token>("token", "A bearer token for the guard. It is stored encrypted, and is not returned")
          .omit_empty());
}

Result<GraySteps> to_gray_steps(const StepPlan& plan) {
  constexpr std::uint64_t kMaxInstances = 100;
  if (plan.instances > kMaxInstances) return fail(errors::GrayFirstStepTooLarge{.limit = kMaxInstances});
  GraySteps steps{.instances = static_cast<std::uint32_t>(plan.instances),
                  .interval = GraySteps::kDefaultInterval,
                  .promote = plan.then_promote};
  for (const Percent percent : plan.percents)
    steps.shares.push_back(percent.slots);
  if (steps.instances == 0 && !steps.has_next_step()) steps = GraySteps::defaults();
  if (!plan.interval.empty()) {
    TRY(steps.interval, parse_duration(plan.interval));
  }
  steps.prometheus_url = plan.prometheus_url;
  steps.query = plan.query;
  steps.webhook_url = plan.webhook_url;
  steps.abandon_on_failure = plan.on_failure == "abandon";
  if (!steps.abandon_on_failure && !plan.on_failure.empty() && plan.on_failure != "hold")
    return fail(errors::InvalidGrayOnFailure{});
  return steps;
}

StepPlan to_step_plan(const GraySteps& steps) {
  StepPlan plan{.instances = steps.instances,
                .interval = format_duration(steps.interval),
                .on_failure = steps.abandon_on_failure ? "abandon" : "hold",
                .then_promote = steps.promote,
                .prometheus_url = steps.prometheus_url,
                .query = steps.query,
                .webhook_url = steps.webhook_url};
  for (const std::uint32_t share : steps.shares)
    plan.percents.push_back({share});
  return plan;
}

const Codec& get_codec(TypeTag<NullableSteps>) {
  return nullable_object_codec<NullableSteps, StepsRequest, &NullableSteps::value>();
}

RecordDescriptor describe(TypeTag<GrayTargeting> tag) {
  using T = GrayTargeting;
  return make_descriptor(
      tag, {},
      member<&T::percent>("percent",
                          "Above 0, with at most two decimals. Default for a new gray release: none if it has members, "
                          "otherwise the first of its steps, otherwise 100"),
      member<&T::labels>("labels", "application=NAME selects the instances of that application"),
      member<&T::ip_ranges>("addresses", "10.0.0.7, 10.0.0.0/24, 10.0.0.10-10.0.0.20"),
      member<&T::members>("members",
                          "Instances that get it in addition to the percentage: their names, or else addresses"),
      member<&T::steps>("steps", "{}: the default steps; null: no automatic steps"));
}

RecordDescriptor describe(TypeTag<GrayName> tag) {
  return with_validator<GrayName, require_gray_name>(make_descriptor(
      tag, {}, flattened_member<&GrayName::address>(address_path_descriptor()),
      query_param<&GrayName::name>("gray", "The gray release: 1 to 64 letters, digits, '.', '_' and '-'", R"("canary")")
          .required()));
}

RecordDescriptor describe(TypeTag<PutGrayReleaseRequest> tag) {
  using T = PutGrayReleaseRequest;
  return make_descriptor(
      tag,
      {.name = "GrayChange",
       .description = "Absent members stay unchanged",
       .example = R"({"content": "pool: 20\n", "percent": 20, "comment": "larger pool"})"},
      flattened_member<&T::gray>(), flattened_member<&T::precondition>(),
      member<&T::content>("content", "Required to start a gray release"),
      member<&T::format>("format").with_codec(optional_format_codec()), member<&T::comment>("comment"),
      flattened_member<&T::targeting>(),
      member<&T::paused>("held", "true: pause the automatic steps; false: resume them"),
      member<&T::allow_empty>("empty", "The content can be blank").omit_empty(),
      member<&T::force>("force", "Publish even if previously encrypted values are now in clear text").omit_empty());
}

RecordDescriptor describe(TypeTag<EndGrayReleaseRequest> tag) {
  return make_descriptor(tag, {}, flattened_member<&EndGrayReleaseRequest::gray>(),
                         comment_query_param<&EndGrayReleaseRequest::comment>(),
                         if_match_header<&EndGrayReleaseRequest::if_match>());
}

RecordDescriptor describe(TypeTag<StepsResponse> tag) {
  using T = StepsResponse;
  static const RecordDescriptor kPlan =
      describe_step_plan(true,
                         "The URL of a Prometheus server that is queried before each step and in between. Only scheme, "
                         "host and port, followed by /… if there is more. Requires permission to publish.");
  return make_descriptor(
      tag, {.name = "GraySteps", .description = "Automatic steps of a gray release"}, flattened_member<&T::plan>(kPlan),
      member<&T::due_at>(
          "due", "The time of the next step or of the promotion, or until which the guard watches the last step")
          .omit_empty(),
      member<&T::actor>("by", "The user or access key that set or resumed the steps, and whose permissions they need")
          .omit_empty(),
      member<&T::completed_percents>("passed", "The percentages before the current one").omit_empty(),
      member<&T::tried_members>("tried", "The members from which the content was withdrawn").omit_empty());
}

RecordDescriptor describe(TypeTag<GrayRelease> tag) {
  using T = GrayRelease;
  static const RecordDescriptor kRule = describe_gray_rule();
  return make_descriptor(
      tag, {}, member<&T::address>("address"), member<&T::name>("name"), flattened_member<&T::rule>(kRule),
      member<&T::format>("format"), member<&T::secret>("secret"), member<&T::size>("size"),
      member<&T::md5>("md5", "Empty for a secret config without permission to see it"), member<&T::sha256>("sha256"),
      member<&T::base_release>("base_release", "The published release when this content was set"),
      member<&T::author>("author", "The author of the content"), member<&T::comment>("comment"),
      member<&T::started_at>("started"),
      member<&T::started_by>("started_by", "The user or access key that started it").omit_empty(),
      member<&T::revision>("revision", "The revision of its latest change").with_schema(kPositiveIntegerSchema),
      member<&T::paused>("held", "Whether its automatic steps are paused until they are resumed"),
      member<&T::change_request>(
          "change_request",
          "The number of the change request from which it was published, and whose approvals apply to it")
          .omit_empty()
          .with_schema(kPositiveIntegerSchema),
      member<&T::grouped_configs>(
          "together_with",
          "The other configs of its group that the caller may read. Only in responses about one config")
          .omit_empty(),
      member<&T::problem>("problem", "Why it is not progressing").omit_empty(), ignored_member<&T::steps>(),
      ignored_member<&T::steps_actor>(), ignored_member<&T::due_at>(), ignored_member<&T::start_revision>(),
      ignored_member<&T::content_revision>(), ignored_member<&T::content_id>(), ignored_member<&T::reviewed_revision>(),
      release_source_field<&T::source>());
}

RecordDescriptor describe(TypeTag<GrayReleaseResponse> tag) {
  using T = GrayReleaseResponse;
  return make_descriptor(
      tag,
      {.name = "GrayRelease",
       .description = "Content that some instances get instead of the published content",
       .example = R"({"address": "prod/order-service/default/application.yaml", "name": "canary", "percent": 20,
         "labels": [], "addresses": [], "format": "yaml", "secret": false, "size": 10,
         "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab",
         "sha256": "c0b9dc8a9b2d8b9d3c0cd0b9d7d7a2c70f6d1f8a47ad6b9e2f27f8a8f0f2b0c3", "base_release": 3,
         "author": "li", "comment": "larger pool", "started": "2026-01-02T03:04:05.678Z", "revision": 51,
         "started_by": "wang", "held": false, "instances": 2, "watched": true,
         "states": {"applied": 1, "refused": 0, "running": 1, "lost": 0, "unknown": 0}})"},
      base_fields<GrayRelease>(tag),
      member<&T::instances>("instances", "The number of instances that have received it"),
      member<&T::states>("states", "Their states"),
      member<&T::watched>(
          "watched",
          "Whether the config has instances that wait or report. false: its steps depend only on time and their guard"),
      member<&T::missing_nodes>(
          "missing_nodes", "The nodes that did not answer, so that `instances` may be wrong; absent: all have answered")
          .omit_empty(),
      member<&T::step_progress>("steps"),
      member<&T::warnings>("warnings", "Parts of the new content that common parsers read differently than it looks")
          .omit_empty(),
      member<&T::selects_no_instance>("selects_no_instance",
                                      "Only in the response to a change. true: the config has instances, "
                                      "and the gray release selects none of them")
          .omit_empty());
}

GrayReleaseResponse to_gray_release_response(const GrayRelease& release, const InstanceStateCounts& states) {
  GrayReleaseResponse response{release, states.total(), states};
  const GraySteps& steps = release.steps;
  if (steps == GraySteps()) return response;
  response.step_progress = {.plan = to_step_plan(steps),
                            .due_at = release.due_at,
                            .actor = release.steps_actor,
                            .tried_members = steps.tried_members};
  for (const std::uint32_t share : steps.completed_shares)
    response.step_progress->completed_percents.push_back({share});
  return response;
}

RecordDescriptor describe(TypeTag<GrayFilter> tag) {
  return with_validator<GrayFilter, validate_gray_filter>(make_descriptor(
      tag, {}, query_param<&GrayFilter::address>("address", "Only gray releases of this config"),
      query_param<&GrayFilter::prefix>("prefix", "Only gray releases of configs whose addresses begin with this")));
}

RecordDescriptor describe(TypeTag<ListGrayReleasesResponse> tag) {
  return make_descriptor(
      tag, {.name = "GrayList", .example = make_page_metadata(get_descriptor<GrayReleaseResponse>()).example},
      member<&ListGrayReleasesResponse::items>("items"));
}

RecordDescriptor describe(TypeTag<AbandonGrayReleaseResponse> tag) {
  using T = AbandonGrayReleaseResponse;
  return make_descriptor(
      tag,
      {.name = "AbandonedGray",
       .example = R"({"address": "prod/order-service/default/application.yaml", "name": "canary", "revision": 57})"},
      member<&T::address>("address"), member<&T::name>("name"),
      member<&T::revision>("revision").with_schema(kPositiveIntegerSchema),
      member<&T::grouped_configs>("together_with",
                                  "The other configs of its group, whose gray releases ended in the same commit")
          .omit_empty());
}

}  // namespace cc::contract
