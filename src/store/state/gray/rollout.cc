#include "store/state/gray/rollout.h"

#include <algorithm>

#include "model/errors.h"
#include "store/state/apply/change_log.h"
#include "store/state/apply/change_rules.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/release_rows.h"
#include "store/state/change_requests/approvals.h"
#include "store/state/gray/errors.h"
#include "store/state/gray/gray_change_request.h"
#include "store/state/gray/gray_periods.h"
#include "store/state/gray/share_by_hand.h"

namespace cc::state {
namespace {

// The leader asks all nodes for the instances of each of them.
constexpr std::size_t kMaxConfigsOfRollout = 1000;

constexpr const char* kRuleOfSteps = R"({"rule":"steps"})";

// Null if the config needs no steps, or the command is an emergency.
const ChangeRules* rules_with_steps(const ApplyContext& context, const ConfigKey& key) {
  const ChangeRules& rules = rules_for(context, key);
  return rules.steps && context.command.emergency().empty() ? &rules : nullptr;
}

std::unexpected<Error> refuse_other_protocol(const ApplyContext& context, const ConfigKey& key) {
  const ChangeRules& rules = rules_for(context, key);
  if (rules.team_has_steps)
    return fail(errors::TeamStepsRequiredOfOtherProtocol{.environment = place_of_rules(rules)}, kRuleOfSteps);
  return fail(errors::StepsRequiredOfOtherProtocol{.environment = key.environment, .application = key.application},
              kRuleOfSteps);
}

std::optional<GrayRelease> find_running_rollout(ApplyContext& context, const std::string& key) {
  if (!context.cursor.gray.contains(key)) return std::nullopt;
  for (GrayRelease& each : find_gray_releases(context.db, key)) {
    if (start_of_rollout(each.name)) return std::move(each);
  }
  return std::nullopt;
}

std::unexpected<Error> refuse_second_change(const GrayRelease& running) {
  return fail(errors::RolloutInProgress{.key = running.key, .name = running.name},
              json_text({{"rule", "steps"}, {"key", running.key}, {"rollout", running.name}}));
}

// Why steps would show nothing; empty if they are needed.
std::string_view why_at_once(const PlannedRelease& planned) {
  if (!published(planned.before)) return "new";
  if (planned.has_same_text) return "same_content";
  return planned.has_no_instances ? "no_instances" : "";
}

bool rolls_out_the_same(const ApplyContext& context, const GrayRelease& running, const Release& release) {
  if (release.deleted || running.sha256 != release.sha256 || running.format != release.format) return false;
  // Another change request would stay open.
  if (context.reviewed && context.reviewed->contents != running.reviewed) return false;
  return !running.secret || may_compare(context, release.key, running.author, author_of_content(context, release));
}

void add_rolling_out(log::Outcome& outcome, const Release& release, Revision start) {
  outcome.mutable_rollout()->set_start(start);
  outcome.mutable_rollout()->add_keys(release.key_text);
  log::Published& one = *outcome.add_published();
  one.set_key(release.key_text);
  one.set_revision(start);
  one.set_md5(release.md5);
  one.set_sha256(release.sha256);
  one.set_format(std::string(to_string(release.format)));
  one.set_size(release.content.size());
}

// Whether the steps end with most instances.
bool go_far(const GraySteps& steps) {
  return steps.promote || (!steps.shares.empty() && steps.shares.back() > kMaxShareByHand);
}

// The slots of the gray releases of the config that select by percentage alone, except for its rollout.
std::uint32_t share_by_hand(ApplyContext& context, const GrayRelease& changed) {
  const auto last_share = [](const GrayRelease& gray) {
    const bool has_more = !gray.steps.shares.empty() && !go_far(gray.steps);
    return has_more ? gray.steps.shares.back() : gray.rule.share();
  };
  std::uint32_t share = last_share(changed);
  for (const GrayRelease& each : find_gray_releases(context.db, changed.key)) {
    if (each.name != changed.name && !each.rule.has_audience() && !start_of_rollout(each.name))
      share += last_share(each);
  }
  return share;
}

void record_abandoned_rollout(ApplyContext& context, const GrayRelease& gray, const std::string& reason) {
  log_gray_change(context, AuditAction::gray_abandon, gray, reason);
  context.audit_change(AuditAction::gray_abandon, gray.key, state::describe(gray),
                       json_text({{"name", gray.name}, {"comment", reason}}));
}

}  // namespace

const RequiredSteps* RolloutGate::steps_for(const ConfigKey& key) const {
  const ChangeRules* const rules = rules_with_steps(context_, key);
  if (rules == nullptr || commit_.is_rollback) return nullptr;
  const bool is_exempt = std::ranges::find(rules->exempt, key.application) != rules->exempt.end();
  return commit_.by_other_protocol && is_exempt ? nullptr : &*rules->steps;
}

Result<> RolloutGate::plan(std::span<PlannedRelease> all) {
  for (PlannedRelease& planned : all)
    TRYV(plan_one(planned));
  if (to_start_.empty()) return {};
  if (joined_) return refuse_second_change(*joined_);
  return plan_start();
}

Result<> RolloutGate::plan_one(PlannedRelease& planned) {
  const Release& release = planned.release;
  const std::string& key = release.key_text;
  const bool has_rule = steps_for(release.key) != nullptr;
  const std::optional<GrayRelease> running = find_running_rollout(context_, key);
  // Also if it is unchanged: the rollout would replace the content that the caller wants.
  if (running && has_rule) return join(planned, *running);
  if (!planned.unchanged) TRYV(check_change_allowed(context_, release.key));
  if (!planned.unchanged && context_.cursor.gray.contains(key)) released_.insert(key);
  // Jobs that synchronize by other protocols write the published content again and again.
  if (running && !(planned.unchanged && commit_.by_other_protocol)) replace(*running);
  if (!planned.abandons.empty()) {
    for (const GrayRelease& gray : find_gray_releases(context_.db, key)) {
      if (std::ranges::count(planned.abandons, gray.begun) != 0) replace(gray);
    }
  }
  if (!has_rule || planned.unchanged) return {};
  planned.at_once = why_at_once(planned);
  if (!planned.at_once.empty()) return {};

  if (commit_.by_other_protocol) return refuse_other_protocol(context_, release.key);
  const ErrorValue environment = place_of_rules(*rules_with_steps(context_, release.key));
  if (release.deleted) return fail(errors::StepsCannotDelete{.environment = environment, .key = key}, kRuleOfSteps);
  if (release.secret != planned.before->secret)
    return fail(errors::StepsCannotChangeSecrecy{.environment = environment, .key = key}, kRuleOfSteps);
  if (!release.encrypted_data_key.empty()) return fail(errors::DataKeyWouldBeLost{.key = key}, kRuleOfSteps);
  planned.rolls_out = true;
  to_start_.push_back(&planned);
  return {};
}

void RolloutGate::replace(const GrayRelease& gray) {
  const auto is_it = [&](const GrayRelease& each) { return each.key == gray.key && each.name == gray.name; };
  if (std::ranges::any_of(replaced_, is_it)) return;
  for (GrayRelease& member : find_gray_group(context_.db, gray.key, gray.name).members)
    replaced_.push_back(std::move(member));
}

Result<> RolloutGate::join(PlannedRelease& planned, const GrayRelease& running) {
  if (commit_.by_other_protocol) return refuse_other_protocol(context_, planned.release.key);
  if (!rolls_out_the_same(context_, running, planned.release) || (joined_ && joined_->name != running.name))
    return refuse_second_change(running);
  joined_ = running;
  planned.rolls_out = true;
  add_rolling_out(context_.outcome, planned.release, running.begun);
  return {};
}

Result<> RolloutGate::plan_start() {
  const ConfigKey& first = to_start_.front()->release.key;
  if (to_start_.size() > kMaxConfigsOfRollout)
    return fail(errors::RolloutTooLarge{.count = to_start_.size(), .limit = kMaxConfigsOfRollout}, kRuleOfSteps);
  const Revision start = context_.cursor.position.revision + 1;
  log::PutGrayRelease what;
  what.set_name(rollout_name(start));
  what.set_comment(commit_.comment);
  // The configs go together, and their teams may require different steps.
  RequiredSteps steps = *steps_for(first);
  for (const PlannedRelease* const planned : to_start_)
    steps = steps_for_both(steps, *steps_for(planned->release.key));
  what.set_steps(to_text(steps.with_promotion()));

  const AuditAction action = context_.action();
  const std::string target = context_.target();
  contents_.reserve(to_start_.size());  // started_ points to them
  for (const PlannedRelease* const planned : to_start_) {
    const Release& release = planned->release;
    if (release.key.environment != first.environment) {
      return fail(errors::RolloutOfSeveralEnvironments{.first = first.environment, .second = release.key.environment},
                  kRuleOfSteps);
    }
    log::PublishConfigs::One& one = contents_.emplace_back();
    one.mutable_key()->set_environment(release.key.environment);
    one.mutable_key()->set_application(release.key.application);
    one.mutable_key()->set_cluster(release.key.cluster);
    one.mutable_key()->set_name(release.key.name);
    one.set_format(std::string(to_string(release.format)));
    one.set_content(release.content.unguarded());
    one.set_md5(release.md5);
    one.set_sha256(release.sha256);
    one.set_schemas(context_.cursor.schemas);  // the publish has checked them
    TRY(PlannedGrayRelease gray, plan_gray_release(context_, what, one.key(), &one, {.number = start}));
    if (!release.draft_author.empty()) gray.release.author = release.draft_author;
    started_.push_back(std::move(gray));
    add_rolling_out(context_.outcome, release, start);
  }
  context_.set_action(action, target);
  return {};
}

void RolloutGate::begin() {
  for (std::size_t i = 0; i < started_.size(); ++i) {
    const PlannedRelease& planned = *to_start_[i];
    store_gray_release(context_, started_[i]);
    context_.outcome.set_created(false);  // it would mean a new config
    context_.db.run("UPDATE gray_release SET draft = ?, warnings = ?, migration = ? WHERE key = ? AND name = ?",
                    planned.draft ? planned.draft->revision : Revision{0}, planned.release.warnings, commit_.migration,
                    planned.release.key_text, started_[i].release.name);
  }
  std::set<std::string> told = released_;
  for (const GrayRelease& gray : replaced_)
    delete_gray_release(context_, gray, GrayEnd::abandoned);
  for (const GrayRelease& gray : replaced_) {
    if (told.insert(gray.key).second) tell_of_gray_releases(context_, gray.key);
  }
}

void RolloutGate::finish() {
  const std::string reason = commit_.is_rollback                     ? "a rollback has replaced it"
                             : !context_.command.emergency().empty() ? "an emergency has replaced it"
                                                                     : "a change that needs no steps has replaced it";
  for (const GrayRelease& gray : replaced_) {
    record_abandoned_rollout(context_, gray, reason);
    const auto& named = context_.outcome.abandoned();
    if (std::find(named.begin(), named.end(), gray.name) == named.end()) context_.outcome.add_abandoned(gray.name);
  }
  // The command that publishes a change request writes that request itself.
  if (context_.reviewed)
    std::erase_if(replaced_, [&](const GrayRelease& each) { return each.change_request == context_.reviewed->number; });
  note_stopped(context_, replaced_, AuditAction::change_request_gray_abandon, reason);
}

void abandon_rollout_of(ApplyContext& context, const StoredChangeRequest& request, const std::string& reason) {
  for (const log::ChangeItem& item : request.body.items()) {
    const std::optional<GrayRelease> running = find_running_rollout(context, key_of(item.key()).to_string());
    if (!running || running->change_request != request.number) continue;
    const std::vector<GrayRelease> members = find_gray_members(context.db, running->name, running->rule.group);
    for (const GrayRelease& gray : members) {
      delete_gray_release(context, gray, GrayEnd::abandoned);
      tell_of_gray_releases(context, gray.key);
      record_abandoned_rollout(context, gray, reason);
    }
    note_stopped(context, members, AuditAction::change_request_gray_abandon, reason);
  }
}

Result<> check_gray_by_hand(ApplyContext& context, const log::PutGrayRelease& what, const PlannedGrayRelease& planned) {
  const GrayRelease& gray = planned.release;
  const bool starts = !planned.before, is_rollout = start_of_rollout(gray.name).has_value();
  if (starts && is_rollout) return fail(errors::GrayNameOfRollout{.name = gray.name});
  const ChangeRules* const rules = rules_with_steps(context, ConfigKey::of(parts_of(gray.key)));
  if (rules == nullptr) return {};
  const ErrorValue environment = place_of_rules(*rules);
  const bool has_content = planned.content != nullptr;
  if (is_rollout) {
    if (!has_content && !what.has_rule() && !what.has_share() && !what.has_steps()) return {};
    return fail(errors::RolloutKeepsItsSteps{.name = gray.name, .environment = environment}, kRuleOfSteps);
  }
  const bool reaches_more =
      has_content || what.has_rule() || what.has_steps() || gray.rule.share() > planned.before->rule.share();
  if (!reaches_more) return {};
  const auto refuse_steps = [&] {
    return fail(errors::GrayStepsWeakerThanRequired{.environment = environment, .steps = to_string(*rules->steps)},
                kRuleOfSteps);
  };
  // The number of instances is not known here, so a few of them may be all.
  if (!gray.rule.has_audience() && gray.steps.instances > std::max<std::uint32_t>(1, rules->steps->instances))
    return refuse_steps();
  if (go_far(gray.steps)) {
    // Only steps that begin here, with all instances to choose from, show as much as those of the rule.
    RequiredSteps planned_steps = RequiredSteps::of(gray.steps);
    if (gray.rule.share() != 0) {
      planned_steps.instances = 0;
      planned_steps.shares.insert(planned_steps.shares.begin(), gray.rule.share());
    }
    const bool is_as_required =
        starts && !gray.rule.has_audience() && gray.rule.members.empty() && is_as_careful(planned_steps, *rules->steps);
    if (is_as_required) return {};
    return refuse_steps();
  }
  if (gray.rule.has_audience() || share_by_hand(context, gray) <= kMaxShareByHand) return {};
  return fail(
      errors::GrayReachesTooMany{.environment = environment, .key = gray.key, .limit = percent_text(kMaxShareByHand)},
      kRuleOfSteps);
}

Result<> check_promotion_by_hand(const ApplyContext& context, const GrayRelease& gray) {
  const ChangeRules* const rules = rules_with_steps(context, ConfigKey::of(parts_of(gray.key)));
  if (rules == nullptr) return {};
  const ErrorValue environment = place_of_rules(*rules);
  if (!start_of_rollout(gray.name))
    return fail(errors::GrayPromotionNeedsSteps{.environment = environment, .name = gray.name}, kRuleOfSteps);
  // A user who pauses it gives no problem.
  if (gray.held && !gray.problem.empty()) return {};
  return fail(errors::RolloutKeepsItsSteps{.name = gray.name, .environment = environment}, kRuleOfSteps);
}

std::string complete_rollout(ApplyContext& context, const GrayRelease& gray, Release& release) {
  Revision draft = 0;
  std::string migration;
  if (Rows rows = context.db.query("SELECT draft, warnings, migration FROM gray_release WHERE key = ? AND name = ?",
                                   gray.key, gray.name);
      rows.next()) {
    draft = rows.number(0);
    release.warnings = rows.text(1);
    migration = rows.text(2);
  }
  if (draft != 0) context.db.run("DELETE FROM draft WHERE key = ? AND revision = ?", gray.key, draft);
  return migration;
}

}  // namespace cc::state
