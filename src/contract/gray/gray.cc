#include "contract/gray/gray.h"

#include <boost/json.hpp>

#include "base/text/text.h"
#include "contract/configs/release_source.h"
#include "contract/configs/wanted_format.h"
#include "contract/errors.h"
#include "contract/gray/errors.h"

namespace cc::contract {

const Type& type_of(Of<Percent>) {
  static constexpr Type kType{
      .kind = Type::Kind::number,
      // A double would be written as 2E1.
      .write =
          [](const void* value) {
            const std::uint32_t slots = static_cast<const Percent*>(value)->slots;
            return slots % 100 == 0 ? json::value(slots / 100) : json::value(static_cast<double>(slots) / 100);
          },
      .read = [](const json::value& from, void* into, std::string_view, Reading reading) -> Result<> {
        if (reading == Reading::lenient && from.to_number<double>() == 0) return {};  // it has only members
        TRY(static_cast<Percent*>(into)->slots, slots_of_percent(from.to_number<double>()));
        return {};
      },
      .schema = [](json::object&) { return json::object{{"type", "number"}, {"minimum", 0}, {"maximum", 100}}; }};
  return kType;
}

namespace {

// `in_response`: it has all members but those of the guard.
Record table_of_step_plan(bool in_response, std::string_view about_prometheus) {
  using T = StepPlan;
  const auto usual = [&](FieldOf<T> field) { return in_response ? field : std::move(field).if_set(); };
  return record(
      Of<T>(), {},
      member<&T::instances>(
          "instances",
          "The number of instances in the first step; the server chooses them. Without this, `percents` and "
          "`then_promote`, the steps are 1 instance, 10, 50 and 100 %, and then the promotion")
          .if_set()
          .schema(R"({"maximum": 100})"),
      usual(member<&T::percents>("percents", "The percentages of the remaining steps")),
      usual(member<&T::every>("every", "The duration of each step: 30m. Default: 1m")),
      usual(member<&T::on_failure>("on_failure", "What to do if the guard reports a failure")
                .schema(R"({"enum": ["hold", "abandon"]})")),
      usual(member<&T::then_promote>("then_promote",
                                     "Promote the gray release when the last step has lasted as long as the others")),
      member<&T::prometheus>("prometheus", about_prometheus).if_set(),
      member<&T::query>("query", "A query that returns results only in case of failure").if_set(),
      member<&T::webhook>("webhook", "The URL of a webhook to use instead, with POST: 200 means success, 409 failure")
          .if_set());
}

Result<> check_gray_is_named(const GrayName& gray) {
  if (gray.name.empty()) return fail(errors::GrayNameMissing{});
  return {};
}

Result<> check_gray_filter(const GrayFilter& filter) {
  if (filter.key && filter.prefix) return fail(errors::KeyWithPrefix{});
  return {};
}

Percent share_of_slots(const std::vector<SlotRange>& slots) {
  return {GrayRule{.slots = slots}.share()};
}

Result<std::vector<SlotRange>> first_slots(Percent share) {
  return std::vector<SlotRange>{{.begin = 0, .end = share.slots}};
}

Record table_of_gray_rule() {
  using T = GrayRule;
  const FieldOf<T> percent{{.name = "percent",
                            .description = "The percentage of the matching instances",
                            .type = &converted<std::vector<SlotRange>, Percent, share_of_slots, first_slots>(),
                            .of = detail::member_of<&T::slots>}};
  return record(
      Of<T>(), {}, percent,
      member<&T::labels>(
          "labels", "Instances with any of these labels or addresses match; if both are empty, all instances match"),
      member<&T::addresses>("addresses", "Addresses and address ranges"),
      member<&T::members>("members",
                          "Instances that get it in addition to the percentage, which is 0 if only they get it")
          .if_set(),
      member<&T::group>(
          "group",
          "The number of a change request or of a rollout. Gray releases with the same name and group select "
          "the same instances and change together")
          .if_set()
          .schema(kFromOne));
}

}  // namespace

Record describe(Of<WantedSteps> of) {
  static const Record kPlan =
      table_of_step_plan(false,
                         "The URL of a Prometheus server that is queried before each step and in between. It can "
                         "contain USER:PASSWORD@. The shortened URL from a response keeps the current guard");
  return record(
      of, {}, flat<&WantedSteps::plan>(kPlan),
      member<&WantedSteps::token>("token", "A bearer token for the guard. It is stored encrypted, and is not returned")
          .if_set());
}

Result<GraySteps> steps_of(const StepPlan& plan) {
  constexpr std::uint64_t kMaxInstances = 100;
  if (plan.instances > kMaxInstances) return fail(errors::GrayFirstStepTooLarge{.limit = kMaxInstances});
  GraySteps steps{.instances = static_cast<std::uint32_t>(plan.instances),
                  .every = GraySteps::kUsualStep,
                  .promote = plan.then_promote};
  for (const Percent percent : plan.percents)
    steps.shares.push_back(percent.slots);
  if (steps.instances == 0 && !steps.goes_on()) steps = GraySteps::usual();
  if (!plan.every.empty()) {
    TRY(steps.every, parse_duration(plan.every));
  }
  steps.prometheus = plan.prometheus;
  steps.query = plan.query;
  steps.webhook = plan.webhook;
  steps.abandon = plan.on_failure == "abandon";
  if (!steps.abandon && !plan.on_failure.empty() && plan.on_failure != "hold")
    return fail(errors::InvalidGrayOnFailure{});
  return steps;
}

StepPlan plan_of(const GraySteps& steps) {
  StepPlan plan{.instances = steps.instances,
                .every = format_duration(steps.every),
                .on_failure = steps.abandon ? "abandon" : "hold",
                .then_promote = steps.promote,
                .prometheus = steps.prometheus,
                .query = steps.query,
                .webhook = steps.webhook};
  for (const std::uint32_t share : steps.shares)
    plan.percents.push_back({share});
  return plan;
}

const Type& type_of(Of<StepsOrNone>) {
  return object_or_null<StepsOrNone, WantedSteps, &StepsOrNone::wanted>();
}

Record describe(Of<GrayTargeting> of) {
  using T = GrayTargeting;
  return record(
      of, {},
      member<&T::percent>("percent",
                          "Above 0, with at most two decimals. Default for a new gray release: none if it has members, "
                          "otherwise the first of its steps, otherwise 100"),
      member<&T::labels>("labels", "application=NAME selects the instances of that application"),
      member<&T::addresses>("addresses", "10.0.0.7, 10.0.0.0/24, 10.0.0.10-10.0.0.20"),
      member<&T::members>("members",
                          "Instances that get it in addition to the percentage: their names, or else addresses"),
      member<&T::steps>("steps", "{}: the default steps; null: no automatic steps"));
}

Record describe(Of<GrayName> of) {
  return checked_by<GrayName, check_gray_is_named>(record(
      of, {}, flat<&GrayName::key>(key_in_path()),
      in_query<&GrayName::name>("gray", "The gray release: 1 to 64 letters, digits, '.', '_' and '-'", R"("canary")")
          .required()));
}

Record describe(Of<GrayChange> of) {
  using T = GrayChange;
  return record(
      of,
      {.name = "GrayChange",
       .description = "Absent members stay unchanged",
       .example = R"({"content": "pool: 20\n", "percent": 20, "comment": "larger pool"})"},
      flat<&T::gray>(), flat<&T::precondition>(), member<&T::content>("content", "Required to start a gray release"),
      member<&T::format>("format").as(wanted_format_type()), member<&T::comment>("comment"), flat<&T::targeting>(),
      member<&T::held>("held", "true: pause the automatic steps; false: resume them"),
      member<&T::may_be_empty>("empty", "The content can be blank").if_set(),
      member<&T::force>("force", "Publish even if previously encrypted values are now in clear text").if_set());
}

Record describe(Of<GrayEnd> of) {
  return record(of, {}, flat<&GrayEnd::gray>(), comment_in_query<&GrayEnd::comment>(),
                if_match_header<&GrayEnd::if_match>());
}

Record describe(Of<ShownSteps> of) {
  using T = ShownSteps;
  static const Record kPlan =
      table_of_step_plan(true,
                         "The URL of a Prometheus server that is queried before each step and in between. Only scheme, "
                         "host and port, followed by /… if there is more. Requires permission to publish.");
  return record(
      of, {.name = "GraySteps", .description = "Automatic steps of a gray release"}, flat<&T::plan>(kPlan),
      member<&T::due>("due",
                      "The time of the next step or of the promotion, or until which the guard watches the last step")
          .if_set(),
      member<&T::by>("by", "The user or access key that set or resumed the steps, and whose permissions they need")
          .if_set(),
      member<&T::passed>("passed", "The percentages before the current one").if_set(),
      member<&T::tried>("tried", "The members from which the content was withdrawn").if_set());
}

Record describe(Of<GrayRelease> of) {
  using T = GrayRelease;
  static const Record kRule = table_of_gray_rule();
  return record(of, {}, member<&T::key>("key"), member<&T::name>("name"), flat<&T::rule>(kRule),
                member<&T::format>("format"), member<&T::secret>("secret"), member<&T::size>("size"),
                member<&T::md5>("md5", "Empty for a secret config without permission to see it"),
                member<&T::sha256>("sha256"),
                member<&T::base_version>("base_version", "The published release when this content was set"),
                member<&T::author>("author", "The author of the content"), member<&T::comment>("comment"),
                member<&T::started>("started"),
                member<&T::started_by>("started_by", "The user or access key that started it").if_set(),
                member<&T::revision>("revision", "The revision of its latest change").schema(kFromOne),
                member<&T::held>("held", "Whether its automatic steps are paused until they are resumed"),
                member<&T::change_request>(
                    "change_request",
                    "The number of the change request from which it was published, and whose approvals apply to it")
                    .if_set()
                    .schema(kFromOne),
                member<&T::together_with>(
                    "together_with",
                    "The other configs of its group that the caller may read. Only in responses about one config")
                    .if_set(),
                member<&T::problem>("problem", "Why it is not progressing").if_set(), hidden<&T::steps>(),
                hidden<&T::steps_by>(), hidden<&T::due>(), hidden<&T::begun>(), hidden<&T::content_revision>(),
                hidden<&T::content_id>(), hidden<&T::reviewed>(), source_member<&T::source>());
}

Record describe(Of<ShownGrayRelease> of) {
  using T = ShownGrayRelease;
  return record(
      of,
      {.name = "GrayRelease",
       .description = "Content that some instances get instead of the published content",
       .example = R"({"key": "prod/order-service/default/application.yaml", "name": "canary", "percent": 20,
         "labels": [], "addresses": [], "format": "yaml", "secret": false, "size": 10,
         "md5": "65d12ed8d6d0dd9c1bd63adbeafcd5ab",
         "sha256": "c0b9dc8a9b2d8b9d3c0cd0b9d7d7a2c70f6d1f8a47ad6b9e2f27f8a8f0f2b0c3", "base_version": 3,
         "author": "li", "comment": "larger pool", "started": "2026-01-02T03:04:05.678Z", "revision": 51,
         "started_by": "wang", "held": false, "instances": 2, "watched": true,
         "states": {"applied": 1, "refused": 0, "running": 1, "lost": 0, "unknown": 0}})"},
      base<GrayRelease>(of), member<&T::instances>("instances", "The number of instances that have received it"),
      member<&T::states>("states", "Their states"),
      member<&T::watched>(
          "watched",
          "Whether the config has instances that wait or report. false: its steps depend only on time and their guard"),
      member<&T::missing_nodes>(
          "missing_nodes", "The nodes that did not answer, so that `instances` may be wrong; absent: all have answered")
          .if_set(),
      member<&T::shown_steps>("steps"),
      member<&T::warnings>("warnings", "Parts of the new content that common parsers read differently than it looks")
          .if_set(),
      member<&T::selects_no_instance>("selects_no_instance",
                                      "Only in the response to a change. true: the config has instances, "
                                      "and the gray release selects none of them")
          .if_set());
}

ShownGrayRelease shown_gray_release(const GrayRelease& release, const StateCounts& states) {
  ShownGrayRelease shown{release, states.total(), states};
  const GraySteps& steps = release.steps;
  if (steps == GraySteps()) return shown;
  shown.shown_steps = {.plan = plan_of(steps), .due = release.due, .by = release.steps_by, .tried = steps.tried};
  for (const std::uint32_t share : steps.passed)
    shown.shown_steps->passed.push_back({share});
  return shown;
}

Record describe(Of<GrayFilter> of) {
  return checked_by<GrayFilter, check_gray_filter>(
      record(of, {}, in_query<&GrayFilter::key>("key", "Only gray releases of this config"),
             in_query<&GrayFilter::prefix>("prefix", "Only gray releases of configs whose addresses begin with this")));
}

Record describe(Of<GrayList> of) {
  return record(of, {.name = "GrayList", .example = about_page(record_of<ShownGrayRelease>()).example},
                member<&GrayList::items>("items"));
}

Record describe(Of<AbandonedGray> of) {
  using T = AbandonedGray;
  return record(
      of,
      {.name = "AbandonedGray",
       .example = R"({"key": "prod/order-service/default/application.yaml", "name": "canary", "revision": 57})"},
      member<&T::key>("key"), member<&T::name>("name"), member<&T::revision>("revision").schema(kFromOne),
      member<&T::together_with>("together_with",
                                "The other configs of its group, whose gray releases ended in the same commit")
          .if_set());
}

}  // namespace cc::contract
