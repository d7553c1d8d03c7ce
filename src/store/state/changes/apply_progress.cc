// Publishes, schedules, widens, pauses and stops changes.
#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/changes/errors.h"
#include "store/state/changes/change_commands.h"
#include "store/state/changes/change_facts.h"
#include "store/state/changes/change_rows.h"
#include "store/state/changes/errors.h"
#include "store/state/changes/publish.h"
#include "store/state/changes/targeting.h"
#include "store/state/changes/transitions.h"
#include "store/state/changes/withholding.h"
#include "store/state/command_version.h"

namespace cc::state {
namespace {

Result<> report_no_op(ApplyContext& context, const Change& change) {
  report_change(context, change);
  return context.accept_as_no_op();
}

Result<> check_state_revision(const Change& change, const auto& op) {
  if (!op.has_state_revision() || op.state_revision() == change.state_revision) return {};
  return fail(errors::ChangeHasMovedOn{.number = change.number, .expected = op.state_revision()});
}

Result<> check_edit_schemas(ApplyContext& context, const Change& change, Revision schema_revision) {
  for (const Edit& edit : change.edits) {
    if (edit.remove) continue;
    TRYV(check_schemas_unchanged(context, edit.address.to_string(), std::max(schema_revision, change.start_revision)));
  }
  return {};
}

Commit make_commit(const Change& change) {
  Commit commit{.title = change.title, .stored = change};
  for (const std::string& number : change.supersedes)
    commit.supersedes.push_back(parse_uint(number, "change").value_or(0));
  return commit;
}

// Publishes a change in progress with the contents that its instances already have.
// `last_step` is null if a person publishes it.
Result<> publish_edits(ApplyContext& context, const Change& change, Revision schema_revision,
                       const log::AdvanceChange* last_step) {
  TRYV(check_edit_schemas(context, change, schema_revision));
  std::vector<PlannedRelease> plans;
  for (const Edit& edit : change.edits) {
    PlannedRelease& plan = plans.emplace_back(PlannedRelease{.release = make_empty_release(edit.address)});
    Release& release = plan.release;
    release.deleted = edit.remove;
    release.format = edit.format;
    release.is_secret = edit.secret.value_or(false);
    release.content = read_edit_content(context.db, change.number, release.address_text).value_or("");
    release.md5 = edit.md5;
    release.sha256 = edit.sha256;
    release.warnings_json = edit.warnings_json;
    plan.before = find_latest_release(context, release.address_text);
  }
  Commit commit = make_commit(change);
  commit.has_taken_steps = last_step != nullptr;
  commit.may_bake = last_step != nullptr && !last_step->skip_steps();
  return commit_changes(context, plans, commit);
}

Result<> publish_open_change(ApplyContext& context, const Change& change, const log::PublishChange& op) {
  const auto& items = op.configs().configs();
  const auto is_edited = [&](const auto& item) {
    return change.find_edit(to_config_address(item.address())) != nullptr;
  };
  if (std::cmp_not_equal(items.size(), change.edits.size()) || !std::ranges::all_of(items, is_edited))
    return context.reject_as_outdated(errors::ChangeWasUpdated{.number = change.number});
  auto plans = plan_releases(context, op.configs());
  context.set_audit_action(context.audit_action(), change.audit_target());
  if (!plans) return fail(std::move(plans).error());
  Commit commit = make_commit(change);
  // A gray release that had to wait already has its audience and steps.
  if (op.has_targeting() || (op.is_due() && change.steps)) commit.targeting = &op.targeting();
  if (commit.targeting == nullptr && change.steps) clear_pending_publish(*commit.stored);
  for (PlannedRelease& plan : *plans) {
    if (commit.targeting != nullptr && is_published(plan.before)) plan.unchanged = false;
  }
  return commit_changes(context, *plans, commit);
}

Result<> alter_gray_release(ApplyContext& context, const Change& change, const log::PublishChange& op) {
  if (const Revision base = op.targeting().base_state_revision();
      base != 0 && base != change.state_revision && context.supports_command_version(kCommandVersion21))
    return context.reject_as_outdated(errors::ChangeWasUpdated{.number = change.number});
  const std::vector<Change> in_progress = load_changes_in_progress(context.db, change.environment, change.application);
  TRYV(check_audiences_unchanged(context, change, op.targeting(), in_progress));
  ChangeFacts facts;
  TRY(Change targeted,
      apply_targeting(change, op.targeting(), get_change_policy(context.db, context.apply_state.policies, change),
                      in_progress, facts));
  facts.targeted = &targeted;
  TRYV(check_action(context, change, ChangeAction::target, facts));
  if (op.targeting().has_selector() || targeted.audience.share() > change.audience.share())
    TRYV(check_edit_schemas(context, change, op.schema_revision()));
  if (op.targeting().has_steps()) targeted.publisher = context.command.actor();
  // New steps start afresh, even if the old ones were paused.
  if (op.targeting().has_steps() && targeted.state == ChangeState::paused) targeted.state = ChangeState::rolling_out;
  enter_step(context, targeted, AuditAction::change_step);
  report_change(context, targeted);
  return {};
}

Result<> check_step_allowed(ApplyContext& context, const Change& change, const log::AdvanceChange& op) {
  TRYV(check_action(context, change, ChangeAction::advance));
  return check_edit_schemas(context, change, op.schema_revision());
}

// The first step goes on with these members. It begins again if one of them is new.
Result<> set_members(ApplyContext& context, Change& change, const log::AdvanceChange& op) {
  const auto& names = op.members().names();
  Audience& audience = change.audience;
  const bool has_new_member = std::ranges::any_of(
      names, [&](const std::string& name) { return std::ranges::count(audience.members, name) == 0; });
  // Taking the change back from instances is always allowed.
  if (has_new_member) TRYV(check_step_allowed(context, change, op));
  for (const std::string& member : audience.members) {
    if (std::ranges::find(names, member) == names.end()) change.tried_members.push_back(member);
  }
  std::vector<std::uint32_t>& shares = change.steps->shares;
  if (const std::uint32_t share = audience.share(); share != 0 && !std::ranges::binary_search(shares, share))
    shares.insert(std::ranges::lower_bound(shares, share), share);
  change.steps->instance_count = std::max(change.steps->instance_count, 1U);
  audience.slots.clear();
  audience.members.assign(names.begin(), names.end());
  enter_step(context, change, AuditAction::change_step);
  return {};
}

void store_problem(ApplyContext& context, Change& change, const log::AdvanceChange::Wait& wait) {
  change.problem = wait.problem();
  write_change(context.db, change);
  if (wait.cause().empty()) return;
  // The audit record omits the problem, which can quote a value of a config.
  const std::size_t colon = wait.cause().find(": ");
  boost::json::object details{{"waits_for", wait.cause().substr(0, colon)}};
  if (colon != std::string::npos) details["reason"] = wait.cause().substr(colon + 2);
  audit_change_event(context, change, AuditAction::change_wait, std::move(details));
}

Result<> advance(ApplyContext& context, Change& change, const log::AdvanceChange& op) {
  update_evidence(context, change, op.evidence());
  if (op.has_wait()) {
    store_problem(context, change, op.wait());
    return {};
  }
  if (op.has_members() && !change.is_baking()) return set_members(context, change, op);
  if (change.is_baking() || !change.has_steps_ahead()) {
    // Baking has ended. Or the guards have watched the last step, and the change keeps its audience.
    interrupt_experiment(context, change);
    change.step_due_at = {};
    store_problem(context, change, {});
    return {};
  }
  const std::uint32_t share = change.steps->next_share(change.audience.share());
  if (share == 0 || (op.skip_steps() && change.steps->publish)) {
    context.on_behalf_of = change.publisher;
    return publish_edits(context, change, op.schema_revision(), &op);
  }
  TRYV(check_step_allowed(context, change, op));
  if (set_share(change, share, load_changes_in_progress(context.db, change.environment, change.application))) {
    enter_step(context, change, AuditAction::change_step);
    return {};
  }
  // The text is replicated, so it cannot come from the catalog, which may differ between releases.
  const std::string percent = format_percent(share);
  Stop stop{.kind = Stop::Kind::blocked};
  stop.set_cause(
      error_from_fields(Code::conflict, errors::StepLacksInstances::kReason, {{"percent", percent}},
                        fmt::format("other gray releases leave too few instances for the next step, {}%", percent)));
  pause_change(context, change, std::move(stop));
  return {};
}

// Returns true if `stop` says more about a change with releases than what is recorded. Anybody can cause inconclusive
// evidence, so it must not hide better evidence.
bool outweighs(const Stop& stop, const Change& change) {
  if (change.state == ChangeState::rolled_back) return stop.persists && change.stop && !change.stop->persists;
  const auto weight = [](const Stop& each) { return each.inconclusive ? 0 : each.is_provisional() ? 1 : 2; };
  return !change.stop || weight(stop) > weight(*change.stop);
}

}  // namespace

Result<> apply(ApplyContext& context, const log::PublishChange& op) {
  const AuditAction action = op.has_targeting() ? AuditAction::change_start : AuditAction::change_publish;
  TRY(Change change, begin_change_command(context, action, op.number()));
  if (op.is_due() && (!change.is_pending() || change.publish_at.value_or(context.now()) > context.now())) {
    report_change(context, change);
    return {};
  }
  if (has_ended(change.state)) TRYV(check_action(context, change, ChangeAction::publish));
  TRYV(check_edits_unchanged(change, op.revision()));
  TRYV(check_state_revision(change, op));
  if (change.state == ChangeState::open) return publish_open_change(context, change, op);
  if (op.has_targeting()) return alter_gray_release(context, change, op);
  // Like a repeated publish of the same contents, this waits for the rollout that is already running.
  const bool is_running = change.is_rollout() && change.state != ChangeState::paused;
  if (is_running && context.command.emergency_reason().empty() &&
      get_change_policy(context.db, context.apply_state.policies, change).steps)
    return report_no_op(context, change);
  // The required steps start afresh. Otherwise they would inherit a pause, and with it the right to skip them.
  if (!change.is_rollout() && context.supports_command_version(kCommandVersion21))
    change.state = ChangeState::rolling_out;
  return publish_edits(context, change, op.schema_revision(), nullptr);
}

Result<> apply(ApplyContext& context, const log::ScheduleChange& op) {
  const AuditAction action = op.at_ms() != 0        ? AuditAction::change_schedule
                             : op.failure().empty() ? AuditAction::change_unschedule
                                                    : AuditAction::change_fail;
  TRY(Change change, begin_change_command(context, action, op.number()));
  TRYV(check_action(context, change, ChangeAction::update));
  if (op.at_ms() == 0 && !change.is_pending()) return report_no_op(context, change);
  boost::json::object details;
  std::string text = decode_problem(op.failure()).message;
  if (op.at_ms() != 0) {
    TRYV(check_edits_unchanged(change, op.revision()));
    TRYV(
        check_action(context, change, ChangeAction::publish,
                     {.now = from_unix_ms(op.at_ms()), .reaches_instances = false, .is_mergeable = op.is_mergeable()}));
  }
  clear_pending_publish(change);
  change.problem = op.failure();
  if (op.at_ms() != 0) {
    change.publisher = context.command.actor();
    change.publish_at = from_unix_ms(op.at_ms());
    details["publish_at"] = text = format_timestamp(*change.publish_at);
  }
  if (!op.public_failure().empty()) details["reason"] = op.public_failure();
  record_event(context, change, action, text, std::move(details));
  report_change(context, change);
  return {};
}

Result<> apply(ApplyContext& context, const log::AdvanceChange& op) {
  auto change = begin_change_command(context, AuditAction::change_step, op.number());
  if (!change || change->state_revision != op.state_revision() || change->state == ChangeState::paused ||
      change->step_due_at == Timestamp{} || !change->steps)
    return {};
  Result<> result = advance(context, *change, op);
  // The leader retries a refused step, and each attempt would otherwise leave an audit record.
  if (!result) context.is_command_outdated = true;
  return result;
}

Result<> apply(ApplyContext& context, const log::StopChange& op) {
  const bool resumes = op.action() == "resume", pauses = op.action() == "pause";
  const AuditAction action = resumes  ? AuditAction::change_resume
                             : pauses ? AuditAction::change_pause
                                      : AuditAction::change_stop;
  TRY(Change change, begin_change_command(context, action, op.number()));
  TRYV(check_state_revision(change, op));
  if (resumes) {
    TRYV(check_action(context, change, ChangeAction::resume));
    change.publisher = context.command.actor();
    change.tried_members.clear();
    enter_step(context, change, action);
    report_change(context, change);
    return {};
  }
  TRY(Stop stop, parse_stop(op.stop()));
  const bool is_evidence = stop.kind != Stop::Kind::manual;
  // A stop that is not recorded must not end an experiment in the overlays alone.
  if (pauses || !is_evidence || change.first_release_id == 0 || outweighs(stop, change))
    update_evidence(context, change, op.evidence());
  if (!pauses && is_evidence && change.first_release_id != 0) {
    if (outweighs(stop, change)) record_failure(context, change, std::move(stop), op.encrypted_report());
  } else if (pauses ? change.state == ChangeState::paused
                    : change.state == ChangeState::stopped || change.state == ChangeState::rolled_back) {
    return report_no_op(context, change);
  } else if (!pauses) {
    TRYV(check_action(context, change, ChangeAction::stop));
    stop_change(context, change, std::move(stop), op.encrypted_report());
  } else if (is_evidence && is_in_progress(change.state)) {
    // Even a gray release without steps is paused, so that its page shows the evidence.
    pause_change(context, change, std::move(stop), op.encrypted_report());
  } else {
    TRYV(check_action(context, change, ChangeAction::pause));
    if (change.is_pending()) {
      cancel_pending_publish(context, change, stop.text);
    } else {
      pause_change(context, change, std::move(stop), op.encrypted_report());
    }
  }
  report_change(context, change);
  return {};
}

}  // namespace cc::state
