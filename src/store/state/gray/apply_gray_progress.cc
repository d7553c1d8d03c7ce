// Promotes and abandons gray releases, and takes their steps. The members of a group change in one commit.
#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "model/rollout.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/audit_quotas.h"
#include "store/state/apply/change_log.h"
#include "store/state/apply/imported_history.h"
#include "store/state/apply/json_text.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/gray/errors.h"
#include "store/state/gray/gray_change_request.h"
#include "store/state/gray/gray_commands.h"
#include "store/state/gray/gray_periods.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/gray/rollout.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

// A gray release that was checked and can be promoted.
struct PlannedPromotion {
  GrayRelease gray;
  LatestRelease current;  // the release that it replaces
  Release release;
};

Result<PlannedPromotion> plan_promotion(ApplyContext& context, const log::EndGrayRelease& op, const GrayRelease& gray) {
  context.set_audit_action(AuditAction::gray_promote, gray.address);
  TRY(ConfigWithGray gray_config, find_config_with_gray(context, gray.address, gray.name));
  if (op.reason().empty()) TRYV(check_manual_promotion(context, gray));
  load_gray_review(context, gray);
  if (auto allowed = check_can_expand(context, gray, gray_config.current, op.schema_revision()); !allowed) {
    // The leader retries, and each attempt would write an audit record.
    context.is_command_outdated = context.is_command_outdated || !op.reason().empty();
    return fail(std::move(allowed).error());
  }
  Release release;
  release.address = ConfigAddress::from_parts(split_config_address(gray.address));
  release.address_text = gray.address;
  release.format = gray.format;
  release.is_secret = gray.secret || gray_config.current.is_secret;
  release.md5 = gray.md5;
  release.sha256 = gray.sha256;
  release.provenance_json = gray.source;
  if (RowCursor rows =
          context.db.query("SELECT content FROM gray_release WHERE key = ? AND name = ?", gray.address, gray.name);
      rows.next())
    release.content = rows.get_string(0);
  TRYV(check_content_encryption(context, gray.address, release.content.unchecked_bytes(), release.is_secret));
  release.comment = op.comment().empty() ? gray.comment : op.comment();
  return PlannedPromotion{.gray = gray, .current = std::move(gray_config.current), .release = std::move(release)};
}

boost::json::object describe_end(const log::EndGrayRelease& op) {
  boost::json::object after{{"name", op.name()}};
  if (!op.reason().empty()) after["reason"] = op.reason();
  return after;
}

void promote(ApplyContext& context, const log::EndGrayRelease& op, PlannedPromotion& planned) {
  const GrayRelease& gray = planned.gray;
  load_gray_review(context, gray);
  if (parse_rollout_revision(gray.name) && !op.reason().empty()) context.on_behalf_of = gray.started_by;
  const std::string migration = complete_rollout(context, gray, planned.release);
  delete_gray_release(context, gray, GrayOutcome::promoted);
  planned.release.draft_author = gray.author == context.author() ? "" : gray.author;
  if (planned.current.sha256 == gray.sha256) planned.release.encrypted_data_key = planned.current.encrypted_data_key;
  add_release(context, planned.current, std::move(planned.release));
  if (!migration.empty()) record_import(context, gray.address, migration);
  context.change_log_entries.back().gray_name = gray.name;
  const Release& created = *context.apply_state.pending_changes.events.back().release;
  boost::json::object after = describe_end(op);
  after["version"] = created.number;
  after["revision"] = created.revision;
  context.audit_change(AuditAction::gray_promote, gray.address, state::to_audit_json(gray),
                       add_encrypted_values_flag(to_json_string(after), created.content.unchecked_bytes()));
}

void abandon(ApplyContext& context, const log::EndGrayRelease& op, const GrayRelease& gray) {
  boost::json::object after = describe_end(op);
  if (!op.comment().empty()) after["comment"] = op.comment();
  delete_gray_release(context, gray, GrayOutcome::abandoned);
  add_gray_release_to_change_log(context, AuditAction::gray_abandon, gray,
                                 op.comment().empty() ? op.reason() : op.comment());
  context.audit_change(AuditAction::gray_abandon, gray.address, state::to_audit_json(gray), to_json_string(after));
}

// Without the problem, which can quote a value of the config. `cause`: "guard", or "checks: " and a public reason.
void audit_waiting(ApplyContext& context, const GrayRelease& gray, const std::string& cause) {
  const std::size_t colon = cause.find(": ");
  boost::json::object after{{"name", gray.name},
                            {"percent", format_slot_percent(gray.rule.slot_count())},
                            {"waits_for", cause.substr(0, colon)}};
  if (colon != std::string::npos) after["reason"] = cause.substr(colon + 2);
  context.audit_change(AuditAction::gray_wait, gray.address, "", to_json_string(after));
}

// Refuses a step that a user could not take either. The leader tries again, and each refusal would write an audit
// record.
Result<> check_step_allowed(ApplyContext& context, const GrayGroup& group, Revision schema_revision) {
  context.is_command_outdated = true;
  for (const GrayRelease& member : group.members) {
    TRY(const ConfigWithGray gray_config, find_config_with_gray(context, member.address, member.name));
    load_gray_review(context, member);
    TRYV(check_can_expand(context, member, gray_config.current, schema_revision));
  }
  context.is_command_outdated = false;
  return {};
}

// Increases the share to that of the next step. Pauses the steps if other gray releases leave too few instances.
void take_next_step(const ApplyContext& context, const GrayGroup& group, GrayRelease& gray) {
  auto& shares = gray.steps.shares;
  std::erase_if(shares, [&](std::uint32_t share) { return share <= gray.rule.slot_count(); });  // already reached
  if (!shares.empty()) {
    const std::uint32_t before = gray.rule.slot_count();
    const auto allotted = allocate_slots(gray.rule, shares.front(), group.other_rules);
    gray.paused = !allotted;
    if (allotted) {
      shares.erase(shares.begin());
      if (before != 0) gray.steps.completed_shares.push_back(before);
    } else {
      // Not the message of the error: the problem is replicated, and messages may differ between releases.
      gray.problem = fmt::format(
          "other gray releases of the config leave too few instances for the next step, {} %: change them, or the "
          "steps",
          format_slot_percent(shares.front()));
    }
  }
  gray.due_at = step_deadline(context, gray.steps);
}

// The first step goes on with these members. It begins again if one of them is new.
Result<> set_members(ApplyContext& context, const GrayGroup& group, const log::StepGrayRelease& op, GrayRelease& gray) {
  const auto& names = op.members().names();
  const auto is_in = [](const auto& all, const std::string& name) { return std::ranges::find(all, name) != all.end(); };
  if (!std::ranges::all_of(names, [&](const std::string& name) { return is_in(gray.rule.members, name); })) {
    TRYV(check_step_allowed(context, group, op.schema_revision()));
    gray.due_at = step_deadline(context, gray.steps);
  }
  for (const std::string& member : gray.rule.members) {
    if (!is_in(names, member)) gray.steps.tried_members.push_back(member);
  }
  if (!gray.rule.slots.empty()) gray.steps.shares.insert(gray.steps.shares.begin(), gray.rule.slot_count());
  gray.steps.instances = std::max(gray.steps.instances, 1U);
  gray.rule.slots.clear();
  gray.rule.members.assign(names.begin(), names.end());
  return {};
}

}  // namespace

Result<> apply(ApplyContext& context, const log::EndGrayRelease& op) {
  context.set_audit_action(op.promote() ? AuditAction::gray_promote : AuditAction::gray_abandon,
                           to_config_address(op.address()).to_string());
  TRY(const ConfigWithGray gray_config, find_config_with_gray(context, context.audit_target(), op.name()));
  if (op.has_expected()) TRYV(check_gray_precondition(op.expected(), gray_config, op.name()));
  if (!gray_config.selected) return gray_not_found_error(gray_config.address, op.name());
  const GrayGroup group = find_gray_group(context.db, gray_config.address, op.name());
  const bool by_leader = !op.reason().empty();
  if (!by_leader) TRYV(check_known_members(context, op.linked_configs(), group));
  if (op.promote()) {
    std::vector<PlannedPromotion> all;
    for (const GrayRelease& member : group.members) {
      TRY(PlannedPromotion planned, plan_promotion(context, op, member));
      all.push_back(std::move(planned));
    }
    for (PlannedPromotion& planned : all)
      promote(context, op, planned);
    record_promotion(context, group.members);
  } else {
    for (const GrayRelease& member : group.members)
      abandon(context, op, member);
    record_gray_stopped(context, group.members, AuditAction::change_request_gray_abandon,
                        by_leader ? op.reason() : op.comment());
  }
  for (std::size_t i = 1; i < group.members.size(); ++i)
    context.outcome.add_linked_configs(group.members[i].address);
  return {};
}

Result<> apply(ApplyContext& context, const log::StepGrayRelease& op) {
  context.set_audit_action(AuditAction::gray_change, to_config_address(op.address()).to_string());
  const auto gray_config = find_config_with_gray(context, context.audit_target(), op.name());
  if (!gray_config || !gray_config->selected || gray_config->selected->revision != op.revision())
    return {};  // it was changed, or has ended
  const GrayGroup group = find_gray_group(context.db, gray_config->address, op.name());
  GrayRelease gray = *gray_config->selected;
  gray.problem = op.problem();
  const bool ends_last_step = !op.wait() && !op.hold() && !gray.steps.has_next_step();
  if (op.wait() || ends_last_step) {  // nothing changes for instances
    for (GrayRelease member : group.members) {
      member.problem = gray.problem;
      if (ends_last_step) member.due_at = Timestamp{};
      update_gray_metadata(context, member);
      if (!op.waits_for().empty()) audit_waiting(context, member, op.waits_for());
    }
    return {};
  }
  if (op.hold()) {
    gray.paused = true;
  } else if (op.has_members()) {
    TRYV(set_members(context, group, op, gray));
  } else {
    TRYV(check_step_allowed(context, group, op.schema_revision()));
    take_next_step(context, group, gray);
  }
  for (const GrayRelease& member : group.members) {
    GrayRelease changed = member;
    tie_shared_fields(changed) = tie_shared_fields(gray);
    if (!op.hold()) load_gray_review(context, member);
    changed.revision = context.get_or_assign_revision();
    update_gray_metadata(context, changed);
    record_gray_period(context, changed);
    if (!op.has_members()) add_gray_release_to_change_log(context, AuditAction::gray_change, changed, changed.comment);
    context.audit_change(AuditAction::gray_change, member.address, to_audit_json(member), to_audit_json(changed));
  }
  if (op.hold()) record_gray_stopped(context, group.members, AuditAction::change_request_gray_hold, op.problem());
  return {};
}

}  // namespace cc::state
