#include "store/state/gray/rollout.h"

#include <algorithm>

#include "model/errors.h"
#include "store/state/apply/change_log.h"
#include "store/state/apply/change_rules.h"
#include "store/state/apply/json_text.h"
#include "store/state/change_requests/approvals.h"
#include "store/state/gray/errors.h"
#include "store/state/gray/gray_change_request.h"
#include "store/state/gray/gray_periods.h"
#include "store/state/gray/manual_share.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

// The leader asks all nodes for the instances of each of them.
constexpr std::size_t kMaxConfigsPerRollout = 1000;

constexpr const char* kStepsRuleDetails = R"({"rule":"steps"})";

// Null if the config needs no steps, or the command is an emergency.
const EffectiveChangeRules* rules_with_steps(const ApplyContext& context, const ConfigAddress& address) {
  const EffectiveChangeRules& rules = get_change_rules(context, address);
  return rules.steps && context.command.emergency_reason().empty() ? &rules : nullptr;
}

std::unexpected<Error> compat_protocol_error(const ApplyContext& context, const ConfigAddress& address) {
  const EffectiveChangeRules& rules = get_change_rules(context, address);
  if (rules.team_requires_rollout_steps)
    return fail(errors::TeamStepsRequiredOfOtherProtocol{.environment = describe_rules_scope(rules)},
                kStepsRuleDetails);
  return fail(
      errors::StepsRequiredOfOtherProtocol{.environment = address.environment, .application = address.application},
      kStepsRuleDetails);
}

std::optional<GrayRelease> find_running_rollout(ApplyContext& context, const std::string& address) {
  if (!context.apply_state.addresses_with_gray_history.contains(address)) return std::nullopt;
  for (GrayRelease& entry : find_gray_releases(context.db, address)) {
    if (parse_rollout_revision(entry.name)) return std::move(entry);
  }
  return std::nullopt;
}

std::unexpected<Error> rollout_in_progress_error(const GrayRelease& running) {
  return fail(errors::RolloutInProgress{.key = running.address, .name = running.name},
              to_json_string({{"rule", "steps"}, {"address", running.address}, {"rollout", running.name}}));
}

bool is_unloadable(const log::Command& command, const PlannedRelease& planned) {
  return is_published(planned.before) && std::ranges::any_of(command.unloadable_configs(), [&](const auto& config) {
           return config.address() == planned.release.address_text && config.revision() == planned.before->revision;
         });
}

// Why steps would show nothing; empty if they are needed.
std::string_view find_immediate_reason(const PlannedRelease& planned) {
  if (!is_published(planned.before)) return "new";
  if (planned.has_same_text) return "same_content";
  return planned.has_no_instances ? "no_instances" : "";
}

bool has_same_rollout_content(const ApplyContext& context, const GrayRelease& running, const Release& release) {
  if (release.deleted || running.sha256 != release.sha256 || running.format != release.format) return false;
  // Another change request would stay open.
  if (context.review && context.review->content_revision != running.reviewed_revision) return false;
  return !running.secret ||
         can_compare_secrets(context, release.address, running.author, content_author(context, release));
}

void add_rolling_out(log::Outcome& outcome, const Release& release, Revision start) {
  outcome.mutable_rollout()->set_start_revision(start);
  outcome.mutable_rollout()->add_addresses(release.address_text);
  log::PublishResult& item = *outcome.add_published();
  item.set_address(release.address_text);
  item.set_revision(start);
  item.set_md5(release.md5);
  item.set_sha256(release.sha256);
  item.set_format(std::string(to_string(release.format)));
  item.set_size(release.content.size());
}

// Whether the steps end with most instances.
bool exceeds_manual_share(const GraySteps& steps) {
  return steps.promote || (!steps.shares.empty() && steps.shares.back() > kMaxManualShare);
}

// The slots of the gray releases of the config that select by percentage alone, except for its rollout.
std::uint32_t manual_share(ApplyContext& context, const GrayRelease& changed) {
  const auto last_share = [](const GrayRelease& gray) {
    const bool has_more = !gray.steps.shares.empty() && !exceeds_manual_share(gray.steps);
    return has_more ? gray.steps.shares.back() : gray.rule.slot_count();
  };
  std::uint32_t share = last_share(changed);
  for (const GrayRelease& entry : find_gray_releases(context.db, changed.address)) {
    if (entry.name != changed.name && !entry.rule.has_audience() && !parse_rollout_revision(entry.name))
      share += last_share(entry);
  }
  return share;
}

void record_abandoned_rollout(ApplyContext& context, const GrayRelease& gray, const std::string& reason) {
  add_gray_release_to_change_log(context, AuditAction::gray_abandon, gray, reason);
  context.audit_change(AuditAction::gray_abandon, gray.address, state::to_audit_json(gray),
                       to_json_string({{"name", gray.name}, {"comment", reason}}));
}

}  // namespace

const RequiredRolloutSteps* RolloutGate::required_steps(const ConfigAddress& address) const {
  const EffectiveChangeRules* const rules = rules_with_steps(context_, address);
  if (rules == nullptr || commit_.is_rollback) return nullptr;
  const bool is_exempt =
      std::ranges::find(rules->exempt_applications, address.application) != rules->exempt_applications.end();
  return commit_.from_compat_protocol && is_exempt ? nullptr : &*rules->steps;
}

Result<> RolloutGate::plan(std::span<PlannedRelease> plans) {
  for (PlannedRelease& planned : plans)
    TRYV(plan_config(planned));
  if (to_start_.empty()) return {};
  if (joined_) return rollout_in_progress_error(*joined_);
  return plan_start();
}

Result<> RolloutGate::plan_config(PlannedRelease& planned) {
  const Release& release = planned.release;
  const std::string& address = release.address_text;
  // No instance can read the config, so there is nothing that steps could protect.
  if (is_unloadable(context_.command, planned)) {
    planned.repairs = true;
    planned.unchanged = false;
    return check_change_allowed(context_, release.address);
  }
  const bool has_rule = required_steps(release.address) != nullptr;
  const std::optional<GrayRelease> running = find_running_rollout(context_, address);
  // Also if it is unchanged: the rollout would replace the content that the caller wants.
  if (running && has_rule) return join(planned, *running);
  if (!planned.unchanged) TRYV(check_change_allowed(context_, release.address));
  // Jobs that synchronize by other protocols write the published content again and again.
  if (running && !(planned.unchanged && commit_.from_compat_protocol)) replace(*running);
  if (!planned.abandon_gray_revisions.empty()) {
    for (const GrayRelease& gray : find_gray_releases(context_.db, address)) {
      if (std::ranges::count(planned.abandon_gray_revisions, gray.start_revision) != 0) replace(gray);
    }
  }
  if (!has_rule || planned.unchanged) return {};
  planned.immediate_reason = find_immediate_reason(planned);
  if (!planned.immediate_reason.empty()) return {};

  if (commit_.from_compat_protocol) return compat_protocol_error(context_, release.address);
  const MessageArg environment = describe_rules_scope(*rules_with_steps(context_, release.address));
  if (release.deleted)
    return fail(errors::StepsCannotDelete{.environment = environment, .key = address}, kStepsRuleDetails);
  if (release.is_secret != planned.before->is_secret)
    return fail(errors::StepsCannotChangeSecrecy{.environment = environment, .key = address}, kStepsRuleDetails);
  if (!release.encrypted_data_key.empty()) return fail(errors::DataKeyWouldBeLost{.key = address}, kStepsRuleDetails);
  planned.rolls_out = true;
  to_start_.push_back(&planned);
  return {};
}

void RolloutGate::replace(const GrayRelease& gray) {
  const auto is_it = [&](const GrayRelease& entry) { return entry.address == gray.address && entry.name == gray.name; };
  if (std::ranges::any_of(replaced_, is_it)) return;
  for (GrayRelease& member : find_gray_group(context_.db, gray.address, gray.name).members)
    replaced_.push_back(std::move(member));
}

Result<> RolloutGate::join(PlannedRelease& planned, const GrayRelease& running) {
  if (commit_.from_compat_protocol) return compat_protocol_error(context_, planned.release.address);
  if (!has_same_rollout_content(context_, running, planned.release) || (joined_ && joined_->name != running.name))
    return rollout_in_progress_error(running);
  joined_ = running;
  planned.rolls_out = true;
  add_rolling_out(context_.outcome, planned.release, running.start_revision);
  return {};
}

Result<> RolloutGate::plan_start() {
  const ConfigAddress& first = to_start_.front()->release.address;
  if (to_start_.size() > kMaxConfigsPerRollout)
    return fail(errors::RolloutTooLarge{.count = to_start_.size(), .limit = kMaxConfigsPerRollout}, kStepsRuleDetails);
  const Revision start = context_.apply_state.position.revision + 1;
  log::PutGrayRelease op;
  op.set_name(make_rollout_name(start));
  op.set_comment(commit_.comment);
  // The configs go together, and their teams may require different steps.
  RequiredRolloutSteps steps = *required_steps(first);
  for (const PlannedRelease* const planned : to_start_)
    steps = merge_required_steps(steps, *required_steps(planned->release.address));
  op.set_steps(serialize(steps.to_gray_steps()));

  const AuditAction action = context_.audit_action();
  const std::string target = context_.audit_target();
  contents_.reserve(to_start_.size());  // started_ points to them
  for (const PlannedRelease* const planned : to_start_) {
    const Release& release = planned->release;
    if (release.address.environment != first.environment) {
      return fail(
          errors::RolloutOfSeveralEnvironments{.first = first.environment, .second = release.address.environment},
          kStepsRuleDetails);
    }
    log::PublishConfigs::Item& item = contents_.emplace_back();
    item.mutable_address()->set_environment(release.address.environment);
    item.mutable_address()->set_application(release.address.application);
    item.mutable_address()->set_cluster(release.address.cluster);
    item.mutable_address()->set_name(release.address.name);
    item.set_format(std::string(to_string(release.format)));
    item.set_content(release.content.unchecked_bytes());
    item.set_md5(release.md5);
    item.set_sha256(release.sha256);
    item.set_schema_revision(context_.apply_state.schema_revision);  // the publish has checked them
    TRY(PlannedGrayRelease gray, plan_gray_release(context_, op, item.address(), &item, {.number = start}));
    if (!release.draft_author.empty()) gray.release.author = release.draft_author;
    started_.push_back(std::move(gray));
    add_rolling_out(context_.outcome, release, start);
  }
  context_.set_audit_action(action, target);
  return {};
}

void RolloutGate::start() {
  for (std::size_t i = 0; i < started_.size(); ++i) {
    const PlannedRelease& planned = *to_start_[i];
    store_gray_release(context_, started_[i]);
    context_.outcome.set_created(false);  // it would mean a new config
    context_.db.execute("UPDATE gray_release SET draft = ?, warnings = ?, migration = ? WHERE key = ? AND name = ?",
                        planned.draft ? planned.draft->revision : Revision{0}, planned.release.warnings_json,
                        commit_.migration, planned.release.address_text, started_[i].release.name);
  }
  for (const GrayRelease& gray : replaced_)
    delete_gray_release(context_, gray, GrayOutcome::abandoned);
}

void RolloutGate::finish() {
  const std::string reason = commit_.is_rollback ? "a rollback has replaced it"
                             : !context_.command.emergency_reason().empty()
                                 ? "an emergency has replaced it"
                                 : "a change that needs no steps has replaced it";
  for (const GrayRelease& gray : replaced_) {
    record_abandoned_rollout(context_, gray, reason);
    const auto& named = context_.outcome.abandoned_rollouts();
    if (std::find(named.begin(), named.end(), gray.name) == named.end())
      context_.outcome.add_abandoned_rollouts(gray.name);
  }
  // The command that publishes a change request writes that request itself.
  if (context_.review)
    std::erase_if(replaced_, [&](const GrayRelease& entry) {
      return entry.change_request == context_.review->change_request_number;
    });
  record_gray_stopped(context_, replaced_, AuditAction::change_request_gray_abandon, reason);
}

void abandon_request_rollout(ApplyContext& context, const StoredChangeRequest& request, const std::string& reason) {
  for (const log::ChangeItem& item : request.body.items()) {
    const std::optional<GrayRelease> running =
        find_running_rollout(context, to_config_address(item.address()).to_string());
    if (!running || running->change_request != request.number) continue;
    const std::vector<GrayRelease> members = find_gray_members(context.db, running->name, running->rule.group);
    for (const GrayRelease& gray : members) {
      delete_gray_release(context, gray, GrayOutcome::abandoned);
      record_abandoned_rollout(context, gray, reason);
    }
    record_gray_stopped(context, members, AuditAction::change_request_gray_abandon, reason);
  }
}

Result<> check_manual_gray_change(ApplyContext& context, const log::PutGrayRelease& op,
                                  const PlannedGrayRelease& planned) {
  const GrayRelease& gray = planned.release;
  const bool starts = !planned.before, is_rollout = parse_rollout_revision(gray.name).has_value();
  if (starts && is_rollout) return fail(errors::GrayNameOfRollout{.name = gray.name});
  const EffectiveChangeRules* const rules =
      rules_with_steps(context, ConfigAddress::from_parts(split_config_address(gray.address)));
  if (rules == nullptr) return {};
  const MessageArg environment = describe_rules_scope(*rules);
  const bool has_content = planned.content != nullptr;
  if (is_rollout) {
    if (!has_content && !op.has_rule() && !op.has_share() && !op.has_steps()) return {};
    return fail(errors::RolloutKeepsItsSteps{.name = gray.name, .environment = environment}, kStepsRuleDetails);
  }
  const bool expands =
      has_content || op.has_rule() || op.has_steps() || gray.rule.slot_count() > planned.before->rule.slot_count();
  if (!expands) return {};
  const auto weak_steps_error = [&] {
    return fail(errors::GrayStepsWeakerThanRequired{.environment = environment, .steps = to_string(*rules->steps)},
                kStepsRuleDetails);
  };
  // The number of instances is not known here, so a few of them may be all.
  if (!gray.rule.has_audience() && gray.steps.instances > std::max<std::uint32_t>(1, rules->steps->instance_count))
    return weak_steps_error();
  if (exceeds_manual_share(gray.steps)) {
    // Only steps that begin here, with all instances to choose from, show as much as those of the rule.
    RequiredRolloutSteps planned_steps = RequiredRolloutSteps::from_gray_steps(gray.steps);
    if (gray.rule.slot_count() != 0) {
      planned_steps.instance_count = 0;
      planned_steps.shares.insert(planned_steps.shares.begin(), gray.rule.slot_count());
    }
    const bool is_as_required = starts && !gray.rule.has_audience() && gray.rule.members.empty() &&
                                satisfies_required_steps(planned_steps, *rules->steps);
    if (is_as_required) return {};
    return weak_steps_error();
  }
  if (gray.rule.has_audience() || manual_share(context, gray) <= kMaxManualShare) return {};
  return fail(
      errors::GrayReachesTooMany{
          .environment = environment, .key = gray.address, .limit = format_slot_percent(kMaxManualShare)},
      kStepsRuleDetails);
}

Result<> check_manual_promotion(const ApplyContext& context, const GrayRelease& gray) {
  const EffectiveChangeRules* const rules =
      rules_with_steps(context, ConfigAddress::from_parts(split_config_address(gray.address)));
  if (rules == nullptr) return {};
  const MessageArg environment = describe_rules_scope(*rules);
  if (!parse_rollout_revision(gray.name))
    return fail(errors::GrayPromotionNeedsSteps{.environment = environment, .name = gray.name}, kStepsRuleDetails);
  // A user who pauses it gives no problem.
  if (gray.paused && !gray.problem.empty()) return {};
  return fail(errors::RolloutKeepsItsSteps{.name = gray.name, .environment = environment}, kStepsRuleDetails);
}

std::string complete_rollout(ApplyContext& context, const GrayRelease& gray, Release& release) {
  Revision draft = 0;
  std::string migration;
  if (RowCursor rows = context.db.query(
          "SELECT draft, warnings, migration FROM gray_release WHERE key = ? AND name = ?", gray.address, gray.name);
      rows.next()) {
    draft = rows.get_uint(0);
    release.warnings_json = rows.get_string(1);
    migration = rows.get_string(2);
  }
  if (draft != 0) context.db.execute("DELETE FROM draft WHERE key = ? AND revision = ?", gray.address, draft);
  return migration;
}

}  // namespace cc::state
