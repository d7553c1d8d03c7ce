// Promotes and abandons gray releases, and takes their steps. The members of a group change in one commit.
#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "model/rollout.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/audit_shares.h"
#include "store/state/apply/change_log.h"
#include "store/state/apply/imported_rows.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/release_rows.h"
#include "store/state/change_requests/change_request_rows.h"
#include "store/state/gray/errors.h"
#include "store/state/gray/gray_change_request.h"
#include "store/state/gray/gray_commands.h"
#include "store/state/gray/gray_periods.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/gray/rollout.h"

namespace cc::state {
namespace {

// A gray release that was checked and can be promoted.
struct PlannedPromotion {
  GrayRelease gray;
  LatestRelease current;  // the release that it replaces
  Release release;
};

Result<PlannedPromotion> plan_promotion(ApplyContext& context, const log::EndGrayRelease& what,
                                        const GrayRelease& gray) {
  context.set_action(AuditAction::gray_promote, gray.key);
  TRY(ConfigWithGray of, find_config_with_gray(context, gray.key, gray.name));
  if (what.reason().empty()) TRYV(check_promotion_by_hand(context, gray));
  take_approvals(context, gray);
  if (auto allowed = check_may_reach_more(context, gray, of.current, what.schemas()); !allowed) {
    // The leader retries, and each attempt would write an audit record.
    context.outdated = context.outdated || !what.reason().empty();
    return fail(std::move(allowed).error());
  }
  Release release;
  release.key = ConfigKey::of(parts_of(gray.key));
  release.key_text = gray.key;
  release.format = gray.format;
  release.secret = gray.secret || of.current.secret;
  release.md5 = gray.md5;
  release.sha256 = gray.sha256;
  release.source = gray.source;
  if (Rows rows = context.db.query("SELECT content FROM gray_release WHERE key = ? AND name = ?", gray.key, gray.name);
      rows.next())
    release.content = rows.text(0);
  TRYV(check_sealed(context, gray.key, release.content.unguarded(), release.secret));
  release.comment = what.comment().empty() ? gray.comment : what.comment();
  return PlannedPromotion{.gray = gray, .current = std::move(of.current), .release = std::move(release)};
}

boost::json::object describe_end(const log::EndGrayRelease& what) {
  boost::json::object after{{"name", what.name()}};
  if (!what.reason().empty()) after["reason"] = what.reason();
  return after;
}

void promote(ApplyContext& context, const log::EndGrayRelease& what, PlannedPromotion& planned) {
  const GrayRelease& gray = planned.gray;
  take_approvals(context, gray);
  if (start_of_rollout(gray.name) && !what.reason().empty()) context.on_behalf_of = gray.started_by;
  const std::string migration = complete_rollout(context, gray, planned.release);
  delete_gray_release(context, gray, GrayEnd::promoted);
  planned.release.draft_author = gray.author == context.author() ? "" : gray.author;
  if (planned.current.sha256 == gray.sha256) planned.release.encrypted_data_key = planned.current.encrypted_data_key;
  add_release(context, planned.current, std::move(planned.release), {}, gray.content_id);
  if (!migration.empty()) note_imported(context, gray.key, migration);
  context.changed_parts.back().gray_name = gray.name;
  const Release& made = *context.cursor.changes.events.back().release;
  boost::json::object after = describe_end(what);
  after["version"] = made.version;
  after["revision"] = made.revision;
  context.audit_change(AuditAction::gray_promote, gray.key, state::describe(gray),
                       mark_encrypted_values(json_text(after), made.content.unguarded()));
}

void abandon(ApplyContext& context, const log::EndGrayRelease& what, const GrayRelease& gray) {
  boost::json::object after = describe_end(what);
  if (!what.comment().empty()) after["comment"] = what.comment();
  delete_gray_release(context, gray, GrayEnd::abandoned);
  tell_of_gray_releases(context, gray.key);
  log_gray_change(context, AuditAction::gray_abandon, gray, what.comment().empty() ? what.reason() : what.comment());
  context.audit_change(AuditAction::gray_abandon, gray.key, state::describe(gray), json_text(after));
}

// Without the problem, which can quote a value of the config. `cause`: "guard", or "checks: " and a public reason.
void audit_waiting(ApplyContext& context, const GrayRelease& gray, const std::string& cause) {
  const std::size_t colon = cause.find(": ");
  boost::json::object after{
      {"name", gray.name}, {"percent", percent_text(gray.rule.share())}, {"waits_for", cause.substr(0, colon)}};
  if (colon != std::string::npos) after["reason"] = cause.substr(colon + 2);
  context.audit_change(AuditAction::gray_wait, gray.key, "", json_text(after));
}

// Refuses a step that a user could not take either. The leader tries again, and each refusal would write an audit
// record.
Result<> check_step_allowed(ApplyContext& context, const GrayGroup& group, Revision schemas) {
  context.outdated = true;
  for (const GrayRelease& member : group.members) {
    TRY(const ConfigWithGray of, find_config_with_gray(context, member.key, member.name));
    take_approvals(context, member);
    TRYV(check_may_reach_more(context, member, of.current, schemas));
  }
  context.outdated = false;
  return {};
}

// Increases the share to that of the next step. Pauses the steps if other gray releases leave too few instances.
void take_next_step(const ApplyContext& context, const GrayGroup& group, GrayRelease& gray) {
  auto& shares = gray.steps.shares;
  std::erase_if(shares, [&](std::uint32_t share) { return share <= gray.rule.share(); });  // already reached
  if (!shares.empty()) {
    const std::uint32_t before = gray.rule.share();
    const auto allotted = allot(gray.rule, shares.front(), group.others);
    gray.held = !allotted;
    if (allotted) {
      shares.erase(shares.begin());
      if (before != 0) gray.steps.passed.push_back(before);
    } else {
      // Not the message of the error: the problem is replicated, and messages may differ between releases.
      gray.problem = fmt::format(
          "other gray releases of the config leave too few instances for the next step, {} %: change them, or the "
          "steps",
          percent_text(shares.front()));
    }
  }
  gray.due = end_of_step(context, gray.steps);
}

// The first step goes on with these members. It begins again if one of them is new.
Result<> set_members(ApplyContext& context, const GrayGroup& group, const log::StepGrayRelease& what,
                     GrayRelease& gray) {
  const auto& names = what.members().names();
  const auto is_in = [](const auto& all, const std::string& name) { return std::ranges::find(all, name) != all.end(); };
  if (!std::ranges::all_of(names, [&](const std::string& name) { return is_in(gray.rule.members, name); })) {
    TRYV(check_step_allowed(context, group, what.schemas()));
    gray.due = end_of_step(context, gray.steps);
  }
  for (const std::string& member : gray.rule.members) {
    if (!is_in(names, member)) gray.steps.tried.push_back(member);
  }
  if (!gray.rule.slots.empty()) gray.steps.shares.insert(gray.steps.shares.begin(), gray.rule.share());
  gray.steps.instances = std::max(gray.steps.instances, 1U);
  gray.rule.slots.clear();
  gray.rule.members.assign(names.begin(), names.end());
  return {};
}

}  // namespace

Result<> apply(ApplyContext& context, const log::EndGrayRelease& what) {
  context.set_action(what.promote() ? AuditAction::gray_promote : AuditAction::gray_abandon,
                     key_of(what.key()).to_string());
  TRY(const ConfigWithGray of, find_config_with_gray(context, context.target(), what.name()));
  if (what.has_expected()) TRYV(check_expected_gray(what.expected(), of, what.name()));
  if (!of.named) return no_such_gray_release(of.key, what.name());
  const GrayGroup group = find_gray_group(context.db, of.key, what.name());
  const bool by_leader = !what.reason().empty();
  if (!by_leader) TRYV(check_known_members(context, what.others(), group));
  if (what.promote()) {
    std::vector<PlannedPromotion> all;
    for (const GrayRelease& member : group.members) {
      TRY(PlannedPromotion planned, plan_promotion(context, what, member));
      all.push_back(std::move(planned));
    }
    for (PlannedPromotion& planned : all)
      promote(context, what, planned);
    note_promoted(context, group.members);
  } else {
    for (const GrayRelease& member : group.members)
      abandon(context, what, member);
    note_stopped(context, group.members, AuditAction::change_request_gray_abandon,
                 by_leader ? what.reason() : what.comment());
  }
  for (std::size_t i = 1; i < group.members.size(); ++i)
    context.outcome.add_others(group.members[i].key);
  return {};
}

Result<> apply(ApplyContext& context, const log::StepGrayRelease& what) {
  context.set_action(AuditAction::gray_change, key_of(what.key()).to_string());
  const auto of = find_config_with_gray(context, context.target(), what.name());
  if (!of || !of->named || of->named->revision != what.revision()) return {};  // it was changed, or has ended
  const GrayGroup group = find_gray_group(context.db, of->key, what.name());
  GrayRelease gray = *of->named;
  gray.problem = what.problem();
  const bool ends_last_step = !what.wait() && !what.hold() && !gray.steps.goes_on();
  if (what.wait() || ends_last_step) {  // nothing changes for instances
    for (GrayRelease member : group.members) {
      member.problem = gray.problem;
      if (ends_last_step) member.due = Wall{};
      write_without_content(context, member);
      if (!what.waits_for().empty()) audit_waiting(context, member, what.waits_for());
    }
    return {};
  }
  if (what.hold()) {
    gray.held = true;
  } else if (what.has_members()) {
    TRYV(set_members(context, group, what, gray));
  } else {
    TRYV(check_step_allowed(context, group, what.schemas()));
    take_next_step(context, group, gray);
  }
  for (const GrayRelease& member : group.members) {
    GrayRelease changed = member;
    common_part(changed) = common_part(gray);
    if (!what.hold()) take_approvals(context, member);
    changed.revision = context.revision();
    write_without_content(context, changed);
    note_gray_period(context, changed);
    tell_of_gray_releases(context, member.key);
    if (!what.has_members()) log_gray_change(context, AuditAction::gray_change, changed, changed.comment);
    context.audit_change(AuditAction::gray_change, member.key, describe(member), describe(changed));
  }
  if (what.hold()) note_stopped(context, group.members, AuditAction::change_request_gray_hold, what.problem());
  return {};
}

}  // namespace cc::state
