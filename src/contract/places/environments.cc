#include "contract/places/environments.h"

#include <boost/json.hpp>

#include "contract/gray/gray.h"
#include "contract/places/errors.h"

namespace cc::contract {

// A Freeze as it travels.
struct FreezeMembers {
  std::optional<Wall> from, until;
  std::optional<std::string> weekly, zone;
  std::string reason;
};

Record describe(Of<FreezeMembers> of) {
  using T = FreezeMembers;
  return record(
      of,
      {.name = "Freeze",
       .description = "A period in which published configs of an environment cannot be changed: one-off (from, until), "
                      "or weekly (weekly, zone)"},
      member<&T::from>("from"), member<&T::until>("until"), member<&T::weekly>("weekly", "Fri 16:00-Mon 08:00"),
      member<&T::zone>("zone", "The time zone of weekly: Europe/Berlin"), member<&T::reason>("reason").defaulted());
}

// RequiredSteps as they travel.
struct RequiredStepsMembers {
  std::uint64_t instances = 0;
  std::vector<Percent> percents{};
  std::string every{};
};

Record describe(Of<RequiredStepsMembers> of) {
  using T = RequiredStepsMembers;
  return record(of,
                {.description = "The steps in which each change of a published config is rolled out. Without instances "
                                "and percents: 1 instance, 10, 50 and 100 %"},
                member<&T::instances>("instances", "The number of instances in the first step").if_set(),
                member<&T::percents>("percents", "The percentages of the following steps").if_set(),
                member<&T::every>("every", "The duration of each step; default: 1m").if_set());
}

namespace {

constexpr std::string_view kAboutExempt =
    "The applications for which writes by Consul, Nacos and Apollo are published at once, although steps are required";

RequiredStepsMembers members_of_required_steps(const RequiredSteps& steps) {
  StepPlan plan = plan_of(steps.with_promotion());
  return {.instances = plan.instances, .percents = std::move(plan.percents), .every = std::move(plan.every)};
}

Result<RequiredSteps> required_steps_of_members(RequiredStepsMembers given) {
  TRY(const GraySteps steps,
      steps_of({.instances = given.instances, .percents = std::move(given.percents), .every = std::move(given.every)}));
  return RequiredSteps::of(steps);
}

// The console fills its forms with these default steps.
json::object schema_of_required_steps(json::object& named) {
  json::object schema = type_for<RequiredStepsMembers>().schema(named);
  schema["x-default"] = to_json(members_of_required_steps(RequiredSteps::of(GraySteps::usual())));
  return schema;
}

FreezeMembers members_of_freeze(const Freeze& freeze) {
  if (!freeze.weekly) return {.from = freeze.from, .until = freeze.until, .reason = freeze.reason};
  return {.weekly = to_string(*freeze.weekly), .zone = freeze.weekly->zone, .reason = freeze.reason};
}

Result<Freeze> freeze_of_members(FreezeMembers given) {
  if (given.weekly && given.zone && !given.from && !given.until) {
    TRY(WeeklyRange weekly, parse_weekly(*given.weekly));
    weekly.zone = *given.zone;
    return Freeze{.weekly = std::move(weekly), .reason = std::move(given.reason)};
  }
  if (given.zone && !given.weekly) return fail(errors::FreezeZoneWithoutWeekly{});
  if (given.weekly || !given.from || !given.until) return fail(errors::FreezeOfNeitherKind{});
  return Freeze{.from = *given.from, .until = *given.until, .reason = std::move(given.reason)};
}

}  // namespace

const Type& type_of(Of<Freeze>) {
  return converted<Freeze, FreezeMembers, members_of_freeze, freeze_of_members>();
}

const Type& type_of(Of<RequiredSteps>) {
  return converted<RequiredSteps, RequiredStepsMembers, members_of_required_steps, required_steps_of_members>(
      schema_of_required_steps);
}

const Type& type_of(Of<StepsChange>) {
  return object_or_null<StepsChange, RequiredSteps, &StepsChange::to>();
}

Record describe(Of<Environment> of) {
  using T = Environment;
  return record(
      of, {}, member<&T::name>("name"), member<&T::description>("description"), member<&T::created>("created"),
      member<&T::production>("production", "Whether the environment is in production use"),
      member<&T::order>("order", "The position in lists; environments without one follow, sorted by name")
          .if_set()
          .schema(R"({"minimum": 1})"),
      member<&T::color>("color").if_set().schema(
          R"({"enum": ["red", "orange", "yellow", "green", "cyan", "blue", "purple", "pink", "gray"]})"),
      member<&T::refuse_warnings>("refuse_warnings", "Codes of warnings that prevent publishing, or all").if_set(),
      member<&T::approvals>(
          "approvals", "The number of approvals by other users that a change needs, in a change request. Absent: none")
          .if_set()
          .schema(R"({"minimum": 1, "maximum": 10})"),
      member<&T::freezes>("freezes").if_set(), member<&T::steps>("steps", "Absent: changes are published at once"),
      member<&T::exempt>("exempt", kAboutExempt).if_set(), hidden<&T::revision>());
}

Record describe(Of<TeamRulesNow> of) {
  using T = TeamRulesNow;
  return record(
      of,
      {.name = "RulesInEffect",
       .description = "The rules for the applications of a team: the stricter of its own and the environment's"},
      member<&T::team>("team"), member<&T::applications>("applications", "Those that the caller may read"),
      member<&T::configs>("configs", "The shared configs that the team owns, as application/name").if_set(),
      member<&T::approvals>("approvals"), member<&T::steps>("steps"),
      member<&T::frozen_until>("frozen_until", "During a freeze time: when it ends"),
      member<&T::frozen_reason>("frozen_reason", "During a freeze time: its reason, if it has one").if_set());
}

Record describe(Of<EnvironmentNow> of) {
  using T = EnvironmentNow;
  return record(of, {.name = "Environment", .example = R"({"name": "prod", "description": "what customers use",
                   "created": "2026-01-02T03:04:05.678Z", "production": true, "order": 3, "color": "red"})"},
                base<Environment>(of), member<&T::frozen_until>("frozen_until", "During a freeze time: when it ends"),
                member<&T::frozen_reason>("frozen_reason", "During a freeze time: its reason, if it has one").if_set(),
                member<&T::teams>("teams", "Only in lists: the teams that add rules here").if_set());
}

EnvironmentNow environment_at(Environment environment, Wall now) {
  const auto frozen = frozen_at(environment.freezes, now);
  if (!frozen) return {std::move(environment), std::nullopt, {}};
  return {std::move(environment), frozen->until, frozen->reason};
}

Record describe(Of<EnvironmentChange> of) {
  using T = EnvironmentChange;
  return record(
      of,
      {.name = "EnvironmentChange",
       .description = "Absent members stay unchanged",
       .example = R"({"description": "what customers use", "order": 3, "color": "red", "production": true})"},
      environment_in_path<&T::name>(), member<&T::description>("description"),
      member<&T::order>("order", "The position in lists; 0: none").schema(R"({"maximum": 1000000})"),
      member<&T::color>("color", R"("": none)")
          .schema(R"({"enum": ["red", "orange", "yellow", "green", "cyan", "blue", "purple", "pink", "gray", ""]})"),
      member<&T::production>("production"),
      member<&T::refuse_warnings>("refuse_warnings", "Codes of warnings that prevent publishing, or all; []: none"),
      member<&T::approvals>("approvals", "The number of approvals by other users that a change needs; 0: none")
          .schema(R"({"maximum": 10})"),
      member<&T::freezes>("freezes", "Replaces all freeze times; []: none"),
      member<&T::more_freezes>("add_freezes", "Freeze times to add").if_set(),
      member<&T::steps>("steps", "Require steps for each change; {}: the default steps; null: none"),
      member<&T::exempt>("exempt", kAboutExempt));
}

Record describe(Of<EnvironmentToCopy> of) {
  using T = EnvironmentToCopy;
  return record(of, {.name = "EnvironmentToCopy", .example = R"({"from": "staging", "dry_run": true})"},
                flat<&T::created>(), member<&T::from>("from", "The environment whose configs are copied"),
                member<&T::previewed>("previewed", "The revision of a preview; 412 if a config has changed since"),
                member<&T::dry_run>("dry_run", "Only show what would be copied").if_set());
}

Record describe(Of<CopiedEnvironment> of) {
  using T = CopiedEnvironment;
  return record(
      of, {.name = "CopiedEnvironment", .example = R"({"revision": 50,
                   "configs": ["qa/order-service/default/application.yaml"], "with_gray_releases": []})"},
      member<&T::revision>("revision", "The revision of the commit; in a preview, the value to pass as `previewed`"),
      member<&T::configs>("configs", "The addresses of the copies"),
      member<&T::with_gray_releases>("with_gray_releases", "Configs of the source whose gray releases are not copied"));
}

Record describe(Of<EnvironmentName> of) {
  return record(of, {}, environment_in_path<&EnvironmentName::name>());
}

}  // namespace cc::contract
