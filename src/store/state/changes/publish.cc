#include "store/state/changes/publish.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <unordered_map>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "model/changes/errors.h"
#include "model/changes/gray_release.h"
#include "model/changes/overlay.h"
#include "store/state/apply/audit_values.h"
#include "store/state/apply/imported_history.h"
#include "store/state/apply/json_text.h"
#include "store/state/apply/pipeline_marks.h"
#include "store/state/apply/promotion_rows.h"
#include "store/state/changes/approvals.h"
#include "store/state/changes/change_facts.h"
#include "store/state/changes/change_rows.h"
#include "store/state/changes/change_users.h"
#include "store/state/changes/errors.h"
#include "store/state/changes/followers.h"
#include "store/state/changes/overlay_rows.h"
#include "store/state/changes/quick_rollback.h"
#include "store/state/changes/targeting.h"
#include "store/state/changes/transitions.h"
#include "store/state/changes/withholding.h"
#include "store/state/command_version.h"
#include "store/state/tables/draft_rows.h"

namespace cc::state {
namespace {

// These limit the open changes of one owner.
constexpr std::uint64_t kMaxOpenChanges = 200, kMaxOpenBytes = 128u << 20;

// What a command does to one application.
struct PlannedChange {
  enum class Effect : unsigned char { publish, start, wait, join };

  std::vector<PlannedRelease*> plans{};
  Effect effect = Effect::publish;
  // Absent if the change needs no row of its own before its releases. For `join`, the change that has the same edits.
  std::optional<Change> change{};
  ChangeNumber blocked_by = 0;
  std::vector<Change> superseded{};
  std::vector<Follower> followers{};
  // For a rollback, the changes whose releases it replaces, and how many of each.
  std::map<ChangeNumber, std::uint64_t> undone{};
  std::chrono::milliseconds bake_time{0};
  bool is_quick_rollback = false;
};
using Effect = PlannedChange::Effect;

ChangeKind classify(const ApplyContext& context, const Release& release) {
  const AuditAction action = context.audit_action();
  if (action == AuditAction::cluster_restore) return ChangeKind::restore;
  if (action == AuditAction::config_import) return ChangeKind::import;  // also of another product's rollback
  return action == AuditAction::config_rollback || release.rolled_back_from ? ChangeKind::rollback
                                                                            : ChangeKind::publish;
}

bool is_emergency(const ApplyContext& context) {
  return !context.command.emergency_reason().empty();
}

bool is_rollback(const ApplyContext& context, const PlannedChange& planned) {
  return std::ranges::all_of(planned.plans, [&](const PlannedRelease* plan) {
    return classify(context, plan->release) == ChangeKind::rollback;
  });
}

// Returns true if the command supersedes the changes that others would wait for.
bool never_waits(const ApplyContext& context, bool rolls_back) {
  return rolls_back || is_emergency(context) || context.command.has_delete_application();
}

bool is_unloadable(const log::Command& command, const PlannedRelease& plan) {
  return is_published(plan.before) && std::ranges::any_of(command.unloadable_configs(), [&](const auto& config) {
           return config.address() == plan.release.address_text && config.revision() == plan.before->revision;
         });
}

// --- deciding ---

Change make_change(const ApplyContext& context, const ConfigAddress& address, ChangeKind kind, std::string title) {
  return {.environment = address.environment,
          .application = address.application,
          .kind = kind,
          .title = std::move(title),
          .author = context.author(),
          .emergency_reason = context.command.emergency_reason(),
          .created_at = context.now()};
}

// Makes the edit describe the release as instances would get it. The content is added when the edit is written.
void copy_release_to_edit(const PlannedRelease& plan, Edit& edit) {
  const Release& release = plan.release;
  edit.remove = release.deleted;
  edit.format = release.format;
  edit.secret = release.is_secret;
  edit.masked = !release.deleted && (edit.masked || release.is_secret || (plan.before && plan.before->is_secret));
  edit.size_bytes = release.content.size();
  edit.md5 = release.md5;
  edit.sha256 = release.sha256;
  edit.warnings_json = release.warnings_json;
  edit.declared_type = release.declared_type;
  edit.encrypted_data_key = release.encrypted_data_key;
  edit.consul_flags = plan.flags;
}

Change make_new_change(ApplyContext& context, const PlannedChange& planned, const Commit& commit) {
  const Release& first = planned.plans.front()->release;
  const ChangeKind kind = is_rollback(context, planned)                          ? ChangeKind::rollback
                          : context.audit_action() == AuditAction::config_import ? ChangeKind::import
                                                                                 : ChangeKind::publish;
  Change change = make_change(context, first.address, kind,
                              kind == ChangeKind::import && commit.migration.empty() ? first.comment : commit.title);
  change.owner = context.quota_owner();
  change.pipeline = context.command.pipeline();
  change.migration = commit.migration;
  change.revision = context.apply_state.position.revision + 1;
  for (const PlannedRelease* const plan : planned.plans) {
    if (plan->unchanged) continue;
    const Release& release = plan->release;
    const bool exists = is_published(plan->before);
    Edit& edit = change.edits.emplace_back(
        Edit{.address = release.address,
             .author = release.draft_author.empty() ? context.command.actor() : release.draft_author,
             .source = release.provenance_json,
             .base_release = exists ? plan->before->number : 0,
             .base_revision = exists ? plan->before->revision : 0,
             .overwrites = plan->overwrites,
             .draft_revision = plan->draft ? plan->draft->revision : 0,
             .rolled_back_from = release.rolled_back_from.value_or(0)});
    copy_release_to_edit(*plan, edit);
  }
  std::ranges::sort(change.edits, {}, &Edit::address);
  return change;
}

// Completes the plans with what only the stored edits know, and the edits with the checked contents.
Change merge_stored_change(ApplyContext& context, PlannedChange& planned, Change change) {
  for (PlannedRelease* const plan : planned.plans) {
    Edit& edit = *std::ranges::lower_bound(change.edits, plan->release.address, {}, &Edit::address);
    Release& release = plan->release;
    if (plan->is_up_to_date) {
      edit.base_release = is_published(plan->before) ? plan->before->number : 0;
      edit.base_revision = is_published(plan->before) ? plan->before->revision : 0;
    }
    // A merged content is in no commit. With a source, the pipeline's next run could undo the other side unchecked.
    if (plan->is_merged) edit.source.clear();
    release.comment = change.title;
    release.provenance_json = edit.source;
    release.draft_author = edit.author == context.author() ? "" : edit.author;
    if (edit.rolled_back_from != 0) release.rolled_back_from = edit.rolled_back_from;
    if (!edit.declared_type.empty()) release.declared_type = edit.declared_type;
    if (!edit.encrypted_data_key.empty()) release.encrypted_data_key = edit.encrypted_data_key;
    plan->flags = edit.consul_flags;
    if (change.state == ChangeState::open && !plan->unchanged) copy_release_to_edit(*plan, edit);
  }
  count_approvals(context.db, context.apply_state.policies, change);
  return change;
}

// Returns the edit's content ID. Equal contents share one, so that instances are not notified of what they have.
Revision resolve_content_id(ApplyContext& context, const Edit& edit, std::span<const Change> others) {
  for (const Change& other : others) {
    const Edit* const existing = is_in_progress(other.state) ? other.find_edit(edit.address) : nullptr;
    if (existing != nullptr && is_same_edit(context, edit, *existing)) return existing->content_id;
  }
  const std::string address = edit.address.to_string();
  const auto current = find_latest_release(context, address);
  const bool is_already_served = is_published(current) && !edit.masked && current->sha256 == edit.sha256 &&
                                 current->format == to_string(edit.format);
  return is_already_served ? find_published_content_id(context.db, address, current->revision)
                           : context.apply_state.position.revision + 1;
}

// Returns true if the change deletes a config that has instances, and would leave the application without any.
bool empties_application(ApplyContext& context, const PlannedChange& planned, std::span<const Change> in_progress) {
  const Change& change = *planned.change;
  const auto harms = [](const PlannedRelease* plan) { return plan->release.deleted && !plan->has_no_instances; };
  if (std::ranges::none_of(planned.plans, harms) || !std::ranges::all_of(change.edits, &Edit::remove)) return false;
  RowCursor rows = context.db.query("SELECT key FROM config WHERE key > ?1 || '/' AND key < ?1 || '0' AND NOT deleted",
                                    change.scope());
  while (rows.next()) {
    const auto address = ConfigAddress::from_parts(split_config_address(rows.get_string_view(0)));
    const auto deletes = [&](const Change& other) {
      const Edit* const edit = other.find_edit(address);
      return edit != nullptr && edit->remove;
    };
    if (!deletes(change) && std::ranges::none_of(in_progress, deletes)) return false;
  }
  return true;
}

bool edits_any(const Change& other, const PlannedChange& planned, const auto& predicate) {
  return std::ranges::any_of(planned.plans, [&](const PlannedRelease* plan) {
    return predicate(*plan) && other.find_edit(plan->release.address) != nullptr;
  });
}

// Returns true if `other` ends, whatever the policy says. This includes configs that the command leaves unchanged,
// because publishing the published content again is how a revert in Git, or a rollback, asks for that.
bool is_always_superseded(const ApplyContext& context, const Change& other, const PlannedChange& planned,
                          const Commit& commit) {
  const Change& change = *planned.change;
  if (!edits_any(other, planned, [](const PlannedRelease&) { return true; })) return false;
  // The leader's rollback ends no change of a person. Those in progress follow it.
  if (commit.failure != nullptr && context.supports_command_version(kCommandVersion21)) return false;
  const bool is_replaced_run = commit.targeting == nullptr && is_earlier_run(other, change);
  const bool is_urgent = commit.targeting == nullptr && never_waits(context, change.kind == ChangeKind::rollback);
  // A change that waits was written before the incident, and would otherwise start in the middle of it.
  if (other.state == ChangeState::open)
    return other.is_pending() && (is_replaced_run || (is_urgent && !other.publish_at));
  if (std::ranges::count(commit.supersedes, other.number) != 0) return true;
  if (commit.targeting != nullptr && !change.name.empty() && other.name == change.name) return true;
  return (is_replaced_run && other.is_rollout()) || (is_urgent && other.has_steps_ahead());
}

// Moves the changes that satisfy `predicate` from `others` to PlannedChange::superseded.
void supersede_if(std::vector<Change>& others, PlannedChange& planned, const auto& predicate) {
  for (Change& other : std::exchange(others, {}))
    (predicate(other) ? planned.superseded : others).push_back(std::move(other));
}

// On a conflict, a rollback or an emergency ends the other change, and anything else is refused.
Result<> plan_followers(ApplyContext& context, PlannedChange& planned, std::span<const Change> in_progress) {
  if (!context.command.has_gray_updates()) return {};
  const Change& change = *planned.change;
  for (const Change& other : in_progress) {
    Result<Follower> follower = plan_follower(context, other, planned.plans);
    if (!follower && follower.error().is<errors::GrayReleaseConflict>() &&
        never_waits(context, change.kind == ChangeKind::rollback)) {
      planned.superseded.push_back(other);
      continue;
    }
    TRYV(follower);
    if (follower->updates.empty()) continue;
    // The contents of a change in progress are not in the command, and may have followed another publish since.
    if (is_in_progress(change.state) && change.state_revision > context.command.gray_updates().revision())
      return context.reject_as_outdated(errors::ChangeWasUpdated{.number = change.number});
    planned.followers.push_back(*std::move(follower));
  }
  return {};
}

// Removes the changes that cannot follow the releases from `in_progress`.
Result<> plan_immediate_publish(ApplyContext& context, PlannedChange& planned, std::vector<Change>& in_progress) {
  supersede_if(in_progress, planned, [&](const Change& other) {
    const bool loses_steps = other.has_steps_ahead() && !context.command.has_gray_updates();
    return edits_any(other, planned, [&](const PlannedRelease& plan) {
      return !plan.unchanged && (loses_steps || plan.release.deleted || plan.repairs);
    });
  });
  for (const Change& other : in_progress) {
    for (const PlannedRelease* const plan : planned.plans) {
      const Edit* const edit = other.find_edit(plan->release.address);
      if (edit != nullptr && !edit->remove && edit->secret == false && !plan->unchanged && plan->release.is_secret)
        return fail(errors::GrayReleasesNotSecret{.key = plan->release.address_text, .number = other.number});
    }
  }
  return {};
}

Result<> plan_start(ApplyContext& context, PlannedChange& planned, std::vector<Change> in_progress) {
  Change& change = *planned.change;
  if (change.state != ChangeState::open) return {};
  std::set<ConfigAddress> unchanged;
  for (const PlannedRelease* const plan : planned.plans) {
    if (plan->unchanged) unchanged.insert(plan->release.address);
  }
  std::erase_if(change.edits, [&](const Edit& edit) { return unchanged.contains(edit.address); });
  std::vector<Change> known = in_progress;
  known.insert(known.end(), planned.superseded.begin(), planned.superseded.end());
  for (Edit& edit : change.edits)
    edit.content_id = resolve_content_id(context, edit, known);
  in_progress.push_back(change);
  for (const auto& group : group_overlapping(in_progress)) {
    if (group.size() > kMaxOverlappingChanges)
      return fail(errors::TooManyOverlappingChanges{.limit = kMaxOverlappingChanges});
  }
  return {};
}

ChangeFacts collect_facts(ApplyContext& context, const PlannedChange& planned, const Commit& commit,
                          std::span<const Change> in_progress) {
  ChangeFacts facts{
      .now = context.now(), .is_emergency = is_emergency(context), .from_compat_protocol = commit.from_compat_protocol};
  facts.is_quick_rollback = planned.is_quick_rollback;
  facts.can_overrule_any_automatic_pause = !context.supports_command_version(kCommandVersion21);
  if (commit.stored) add_state_facts(context.db, *planned.change, in_progress, facts);
  if (!commit.stored) facts.blocked_by = find_blocker(*planned.change, in_progress);
  facts.empties_application =
      context.command.has_delete_application() || empties_application(context, planned, in_progress);
  facts.reaches_instances = false;
  for (const PlannedRelease* const plan : planned.plans) {
    if (plan->unchanged || plan->repairs) continue;
    facts.reaches_instances = facts.reaches_instances || !(plan->has_same_text || plan->has_no_instances);
    if (is_published(plan->before) && plan->before->is_secret != plan->release.is_secret)
      facts.secrecy_config = plan->release.address_text;
  }
  // No instance can read a config that cannot be loaded, so the change that holds it must not delay its repair.
  if (!facts.reaches_instances && std::ranges::any_of(planned.plans, &PlannedRelease::repairs)) facts.blocked_by = 0;
  return facts;
}

Result<Route> plan_gray_release(PlannedChange& planned, const Commit& commit, const Policy& policy,
                                std::span<const Change> in_progress, ChangeFacts facts) {
  Change& change = *planned.change;
  if (change.edits.empty()) return fail(errors::ChangeWithoutEdits{});
  Change base = change;
  for (const Change& predecessor : planned.superseded) {
    if (change.name.empty() || predecessor.name != change.name || base.precedence != 0) continue;
    base.precedence = predecessor.precedence;
    if (change.is_pending()) continue;  // It has already inherited the rest.
    base.audience = predecessor.audience;
    base.steps = predecessor.steps;
  }
  // New content for a gray release that has just ended would otherwise go to all instances.
  const log::Targeting& targeting = *commit.targeting;
  if (commit.stored && !commit.stored->name.empty() && !change.is_pending() && base.precedence == 0 &&
      !targeting.has_selector() && !targeting.has_share() && !targeting.has_steps())
    return fail(errors::GrayReleaseHasEnded{.number = change.number, .name = change.name});
  TRY(Change targeted, apply_targeting(std::move(base), *commit.targeting, policy, in_progress, facts));
  facts.targeted = &targeted;
  TRY(const Route route, evaluate_policy(policy, change, ChangeAction::target, facts));
  change = std::move(targeted);
  return route == Route::wait ? Route::wait : Route::steps;
}

// Returns true if the change is published at once and meets no other. An ordinary publish needs no query to find that
// out, because it does not supersede pending changes.
bool is_plain(const ApplyContext& context, const PlannedChange& planned, const Commit& commit) {
  const auto may_meet_others = [&](const PlannedRelease* plan) {
    return get_policy(context, plan->release.address).steps ||
           context.apply_state.addresses_with_overlay.contains(plan->release.address_text);
  };
  if (commit.stored || commit.targeting != nullptr || commit.failure != nullptr ||
      std::ranges::any_of(planned.plans, may_meet_others))
    return false;
  const ConfigAddress& address = planned.plans.front()->release.address;
  const bool is_ordinary = context.command.pipeline().empty() && !never_waits(context, is_rollback(context, planned));
  return is_ordinary || load_active_changes(context.db, address.environment, address.application).empty();
}

// Neither approvals nor a freeze time hold it up, because it only restores what was published before.
Result<> plan_automatic_rollback(ApplyContext& context, PlannedChange& planned, ChangeNumber failed,
                                 std::vector<Change>& in_progress) {
  TRYV(plan_immediate_publish(context, planned, in_progress));
  const std::optional<Change> change = find_change(context.db, failed);
  const bool is_undoable = change && (change->is_baking() || (change->state == ChangeState::published &&
                                                              context.supports_command_version(kCommandVersion21)));
  if (is_undoable && planned.superseded.empty()) {
    TRYV(plan_followers(context, planned, in_progress));
    if (planned.superseded.empty()) return {};
  }
  return fail(errors::RollbackMeetsOtherChange{.number = failed});
}

// A change takes baking from the policy at the time of its publish, whoever has chosen its steps.
void plan_baking(PlannedChange& planned, const Policy& policy) {
  Steps& steps = *planned.change->steps;
  if (planned.change->kind == ChangeKind::rollback || !planned.change->emergency_reason.empty()) return;
  planned.bake_time = policy.steps ? policy.steps->required_bake_time() : steps.bake_time;
  if (!policy.steps) return;
  steps.bake_time = policy.steps->bake_time;
  steps.auto_rollback = policy.steps->auto_rollback;
}

// Whoever asks for the published content of a config must learn that a change ahead is about to replace it. An edit
// with a base asks for nothing if it is unchanged, but a request of only such edits would report a false success.
Result<> check_unchanged_stay(const ApplyContext& context, const PlannedChange& planned, const Commit& commit,
                              std::span<const Change> others) {
  const Change& change = *planned.change;
  if (!change.pipeline.empty() || commit.stored || commit.targeting != nullptr || commit.from_compat_protocol ||
      commit.failure != nullptr)
    return {};
  const bool is_no_op = change.kind == ChangeKind::publish && change.edits.empty();
  const bool checks_each = context.supports_command_version(kCommandVersion21) && commit.migration.empty() &&
                           change.kind != ChangeKind::rollback;
  for (const Change& other : others) {
    const bool rolls_out = is_in_progress(other.state) && other.is_rollout();
    if (!rolls_out && !(checks_each && other.is_pending() && !other.publish_at && !other.steps)) continue;
    for (const PlannedRelease* const plan : planned.plans) {
      if (!plan->unchanged || !(is_no_op || (checks_each && plan->overwrites)) ||
          other.find_edit(plan->release.address) == nullptr)
        continue;
      if (rolls_out) return fail(errors::ChangeBlocked{.number = other.number});
      return fail(errors::ChangeAheadReplaces{.key = plan->release.address_text, .number = other.number});
    }
  }
  return {};
}

void report_followers(ApplyContext& context, std::span<const Change> in_progress) {
  if (!context.command.has_gray_updates()) return;
  for (const Change& other : in_progress) {
    if (!keeps_own_content(other, other.edits.front())) context.outcome.add_followers(other.number);
  }
}

// Decides how the change takes effect, and which others end. Writes nothing.
Result<> plan_change(ApplyContext& context, PlannedChange& planned, const Commit& commit) {
  planned.is_quick_rollback = commit.failure == nullptr && needs_and_gets_quick_rollback(context, planned.plans);
  if (!planned.is_quick_rollback && is_plain(context, planned, commit)) {
    for (const PlannedRelease* const plan : planned.plans) {
      if (!plan->unchanged) TRYV(check_change_allowed(context, plan->release.address));
    }
    return {};
  }
  Change& change = planned.change.emplace(commit.stored ? merge_stored_change(context, planned, *commit.stored)
                                                        : make_new_change(context, planned, commit));
  if (commit.targeting != nullptr && !commit.targeting->name().empty()) change.name = commit.targeting->name();
  std::vector<Change> others = load_active_changes(context.db, change.environment, change.application);
  std::erase_if(others, [&](const Change& other) { return other.number == change.number; });

  const auto has_same_edits = [&](const Change& other) {
    return (other.is_pending() || (is_in_progress(other.state) && other.is_rollout())) &&
           std::ranges::equal(change.edits, other.edits,
                              [&](const Edit& a, const Edit& b) { return is_same_edit(context, a, b); });
  };
  const bool can_join = !commit.stored && commit.targeting == nullptr && !commit.from_compat_protocol &&
                        !is_emergency(context) && change.kind != ChangeKind::rollback &&
                        std::ranges::none_of(planned.plans, &PlannedRelease::repairs);
  if (const auto same = std::ranges::find_if(others, has_same_edits); can_join && same != others.end()) {
    planned.effect = Effect::join;
    change = *same;
    std::erase_if(others, [](const Change& other) { return other.state == ChangeState::open; });
    if (change.is_pending()) planned.blocked_by = find_blocker(change, others);
    return {};
  }

  supersede_if(others, planned,
               [&](const Change& other) { return is_always_superseded(context, other, planned, commit); });
  TRYV(check_unchanged_stay(context, planned, commit, others));
  std::erase_if(others, [](const Change& other) { return other.state == ChangeState::open; });
  report_followers(context, others);
  if (commit.failure != nullptr) return plan_automatic_rollback(context, planned, commit.failure->number(), others);
  if (change.edits.empty() && commit.targeting == nullptr) return {};

  if (commit.targeting != nullptr) TRYV(check_audiences_unchanged(context, change, *commit.targeting, others));
  const Policy policy = get_change_policy(context.db, context.apply_state.policies, change);
  const ChangeFacts facts = collect_facts(context, planned, commit, others);
  const ChangeAction action = commit.has_taken_steps ? ChangeAction::advance : ChangeAction::publish;
  TRY(const Route route, commit.targeting != nullptr ? plan_gray_release(planned, commit, policy, others, facts)
                                                     : evaluate_policy(policy, change, action, facts));
  switch (route) {
    case Route::now:
      if (policy.steps && !facts.reaches_instances && !facts.is_emergency && change.kind != ChangeKind::rollback) {
        for (PlannedRelease* const plan : planned.plans)
          plan->immediate_reason = plan->repairs ? "" : plan->has_same_text ? "same_content" : "no_instances";
      }
      if (commit.may_bake) plan_baking(planned, policy);
      TRYV(plan_immediate_publish(context, planned, others));
      return plan_followers(context, planned, others);
    case Route::wait:
      planned.effect = Effect::wait;
      planned.blocked_by = facts.blocked_by;
      // A gray release keeps its instances until its successor starts.
      std::erase_if(planned.superseded,
                    [&](const Change& other) { return !change.name.empty() && other.name == change.name; });
      return commit.stored ? Result<>() : check_open_quota(context.db, change);
    case Route::steps:
      planned.effect = Effect::start;
      if (commit.targeting == nullptr) {
        // A conflict would otherwise show only after the last step.
        std::vector<Change> surviving = others;
        std::erase_if(surviving, [&](const Change& other) {
          return edits_any(other, planned,
                           [](const PlannedRelease& plan) { return !plan.unchanged && plan.release.deleted; });
        });
        TRYV(plan_followers(context, planned, surviving));
        begin_required_steps(change, *policy.steps);
      }
      return plan_start(context, planned, std::move(others));
  }
  std::unreachable();
}

// Fills in PlannedChange::undone.
void find_undone_changes(ApplyContext& context, PlannedChange& planned, const Commit& commit) {
  if (planned.effect != Effect::publish || !is_rollback(context, planned)) return;
  for (const PlannedRelease* const plan : planned.plans) {
    if (plan->unchanged || !plan->before) continue;
    // The leader's rollback restores no release if it keeps later changes.
    if (commit.failure != nullptr && !plan->release.rolled_back_from) {
      ++planned.undone[commit.failure->number()];
      continue;
    }
    const ReleaseNumber target = plan->release.rolled_back_from.value_or(plan->before->number);
    RowCursor rows =
        context.db.query("SELECT change FROM release WHERE config = ?1 AND version >= ?2 AND (version > ?2 OR id = ?3)",
                         plan->before->config_id, target, plan->before->release_id);
    while (rows.next())
      ++planned.undone[rows.get_uint(0)];
  }
}

// A dry run ends at the first write, so this is all that it returns.
void report_plan(ApplyContext& context, const PlannedChange& planned) {
  for (const Change& other : planned.superseded)
    context.outcome.add_superseded(other.number);
  if (planned.is_quick_rollback) context.outcome.set_is_quick_rollback(true);
  if (planned.effect == Effect::publish) return;
  report_change(context, *planned.change, planned.blocked_by);
  if (planned.effect == Effect::start)
    context.outcome.mutable_changes()->rbegin()->set_state(std::string(to_string(ChangeState::rolling_out)));
}

// --- writing ---

log::PublishResult& add_result(ApplyContext& context, const std::string& address, const auto& release) {
  log::PublishResult& result = *context.outcome.add_published();
  result.set_address(address);
  result.set_md5(release.md5);
  result.set_sha256(release.sha256);
  return result;
}

void keep_unchanged(ApplyContext& context, const PlannedRelease& plan) {
  if (is_published(plan.before)) {
    log::PublishResult& result = add_result(context, plan.release.address_text, *plan.before);
    result.set_release_number(plan.before->number);
    result.set_revision(plan.before->revision);
    result.set_format(plan.before->format);
    result.set_size(plan.before->size_bytes);
    result.set_unchanged(true);
  }
  record_ci_sync(context, plan.release.address_text);
  if (!plan.draft) return;
  if (is_published(plan.before))
    complete_promotions(context.db, plan.release.address_text, plan.draft->revision, plan.before->number);
  discard_draft(context, *plan.draft);
}

void write_release(ApplyContext& context, AuditAction action, PlannedRelease& plan) {
  const ConfigAddress& address = plan.release.address;
  if (!is_published(plan.before)) {
    ensure_application_and_cluster(context, address.environment, address.application, address.cluster);
    context.outcome.set_created(true);
  }
  if (plan.draft) context.db.execute("DELETE FROM draft WHERE key = ?", plan.release.address_text);
  // Imported history may have come in between.
  const auto latest = plan.imported == nullptr ? plan.before : find_latest_release(context, plan.release.address_text);
  add_release(context, latest, std::move(plan.release), plan.flags, plan.authorship);
  log::PublishResult& result = *context.outcome.mutable_published()->rbegin();
  result.set_is_first_release(!plan.before);
  if (!plan.immediate_reason.empty()) result.set_immediate_reason(std::string(plan.immediate_reason));
  const Release& release = *context.apply_state.pending_changes.events.back().release;
  if (plan.draft && !release.deleted)
    complete_promotions(context.db, release.address_text, plan.draft->revision, release.number);
  if (!release.deleted && (action == AuditAction::config_import || !release.provenance_json.empty()))
    complete_file_promotions(context.db, release.address_text, release.sha256, release.number);
  const std::string& author = context.staged_change != nullptr ? context.staged_change->author : release.draft_author;
  std::string before = state::to_audit_json(plan.before), after = state::to_audit_json(release);
  if (is_published(plan.before))
    before = append_audit_values(context, std::move(before), to_audit_values(*plan.before));
  if (!release.deleted) after = append_audit_values(context, std::move(after), to_audit_values(release));
  context.audit_change(release.deleted ? AuditAction::config_delete : action, release.address_text, before,
                       context.add_audit_authors(std::move(after), author));
}

// Returns the number of the change that the releases belong to, or 0 if there are none.
ChangeNumber write_releases(ApplyContext& context, PlannedChange& planned, AuditAction action,
                            const std::string& migration) {
  ChangeNumber number = 0;
  for (PlannedRelease* const plan : planned.plans) {
    const std::string imported = migration.empty() ? "" : plan->release.address_text;
    if (plan->unchanged) {
      keep_unchanged(context, *plan);
    } else {
      write_release(context, action, *plan);
      number = context.outcome.published().rbegin()->change();
    }
    if (!imported.empty()) record_import(context, imported, migration);
  }
  return number;
}

void publish_stored_change(ApplyContext& context, PlannedChange& planned) {
  Change& change = *planned.change;
  const std::uint64_t last_release_id = context.apply_state.last_release_id;
  context.staged_change = &change;
  write_releases(context, planned,
                 change.kind == ChangeKind::rollback ? AuditAction::config_rollback
                 : change.kind == ChangeKind::import ? AuditAction::config_import
                                                     : AuditAction::config_publish,
                 change.migration);
  context.staged_change = nullptr;
  if (context.apply_state.last_release_id != last_release_id) change.first_release_id = last_release_id + 1;

  std::set<std::string> approvers;
  for (Edit& edit : change.edits) {
    const std::string address = edit.address.to_string();
    const auto current = find_latest_release(context, address);
    edit.release_number = current ? current->number : 0;
    update_edit(context.db, change.number, edit);
    context.db.execute("DELETE FROM draft WHERE key = ? AND revision = ?", address, edit.draft_revision);
    if (edit.draft_revision != 0 && !edit.remove)
      complete_promotions(context.db, address, edit.draft_revision, edit.release_number);
    if (is_in_progress(change.state)) context.touched_configs[address] = edit.content_id;
    approvers.insert(edit.approvals.begin(), edit.approvals.end());
  }
  context.db.execute("UPDATE change_edit SET content = NULL WHERE change = ?", change.number);
  set_state(context, change, ChangeState::published);
  if (planned.bake_time.count() > 0 && change.first_release_id != 0)
    change.step_due_at = context.now() + planned.bake_time;
  change.publisher = context.author();
  change.problem.clear();
  change.stop.reset();
  change.encrypted_report.clear();
  boost::json::object details;
  if (!approvers.empty()) details["approved_by"] = boost::json::array(approvers.begin(), approvers.end());
  record_event(context, change, AuditAction::change_publish, context.command.emergency_reason(), std::move(details));
}

// Writes the edits of an open change with the contents of their plans.
void write_planned_edits(ApplyContext& context, PlannedChange& planned) {
  Change& change = *planned.change;
  if (change.number == 0) {
    change.number = allocate_change_number(context);
    add_author(context.db, change, context.command.actor());
    for (const Edit& edit : change.edits) {
      if (edit.author != context.command.actor()) add_author(context.db, change, edit.author);
    }
    set_state(context, change, ChangeState::open);
  }
  change.edit_count = change.edits.size();
  for (const PlannedRelease* const plan : planned.plans) {
    const ConfigAddress& address = plan->release.address;
    const Edit* const edit = change.find_edit(address);
    if (edit == nullptr) {
      context.db.execute("DELETE FROM change_edit WHERE change = ? AND key = ?", change.number, address.to_string());
    } else if (!plan->unchanged) {
      ensure_application(context, address.application);
      Edit with_content = *edit;
      with_content.content = plan->release.content.unchecked_bytes();
      write_edit(context.db, change.number, with_content);
    }
  }
}

void stage_change(ApplyContext& context, PlannedChange& planned) {
  Change& change = *planned.change;
  const bool was_open = change.state == ChangeState::open;
  if (planned.effect == Effect::start) {
    if (was_open) {
      write_planned_edits(context, planned);
      change.start_revision = context.get_or_assign_revision();
      if (change.precedence == 0) change.precedence = change.start_revision;
    }
    change.publisher = context.command.actor();
    enter_step(context, change, was_open ? AuditAction::change_start : AuditAction::change_step);
  } else if (planned.effect == Effect::wait && (change.publish_at || !context.command.publish_change().is_due())) {
    if (change.number == 0) write_planned_edits(context, planned);
    change.publisher = context.command.actor();
    change.publish_at.reset();
    change.problem.clear();
    record_event(context, change, AuditAction::change_wait, std::to_string(planned.blocked_by),
                 {{"waits_for", "change"}, {"blocked_by", planned.blocked_by}});
  }
  for (const PlannedRelease* const plan : planned.plans) {
    if (plan->unchanged) {
      keep_unchanged(context, *plan);
      continue;
    }
    log::PublishResult& result = add_result(context, plan->release.address_text, plan->release);
    result.set_revision(change.state_revision);
    result.set_format(std::string(to_string(plan->release.format)));
    result.set_size(plan->release.content.size());
    result.set_change(change.number);
  }
}

void end_superseded(ApplyContext& context, PlannedChange& planned, ChangeNumber successor, const std::string& title) {
  for (Change& other : planned.superseded) {
    if (other.state == ChangeState::open) {
      close_change(context, other, "a later run of its pipeline, a rollback or an emergency has superseded it");
    } else if (successor != 0) {
      stop_change(context, other, {.kind = Stop::Kind::superseded, .superseded_by = successor});
    } else {
      stop_change(context, other, {.kind = Stop::Kind::manual, .text = title});
    }
  }
}

struct UndoneChange {
  ChangeNumber number = 0, rollback = 0;
  std::uint64_t replaced_release_count = 0;
};

bool has_live_release(Database& db, const Change& change) {
  return db.has_row(
      "SELECT 1 FROM release r CROSS JOIN config c ON c.number = r.config AND c.release = r.id "
      "WHERE r.id >= ?1 AND r.id < ?1 + ?2 AND r.change = ?3",
      change.first_release_id, change.edit_count, change.number);
}

// Returns the change if it is published. Most have neither stored edits nor evidence, and get only the members that
// their rollback records, because the rollback of an environment reads many thousands.
std::optional<Change> find_change_to_undo(Database& db, ChangeNumber number, bool needs_all_members) {
  RowCursor row = db.query(
      "SELECT evidence <> '' OR EXISTS (SELECT 1 FROM change_edit WHERE change = ?1), environment, application, title, "
      "author, revision, first_release, edit_count FROM change WHERE number = ?1 AND state = 'published'",
      number);
  if (!row.next()) return std::nullopt;
  if (needs_all_members || row.get_bool(0)) return find_change(db, number);
  std::optional<Change> change(std::in_place);
  change->number = number;
  change->state = ChangeState::published;
  change->environment = row.get_string_view(1);
  change->application = row.get_string_view(2);
  change->title = row.get_string_view(3);
  change->author = row.get_string_view(4);
  change->revision = row.get_uint(5);
  change->first_release_id = row.get_uint(6);
  change->edit_count = row.get_uint(7);
  return change;
}

void mark_rolled_back(ApplyContext& context, const UndoneChange& undone, const log::StopChange* failure) {
  const bool has_failed = failure != nullptr && failure->number() == undone.number;
  std::optional<Change> change = find_change_to_undo(context.db, undone.number, has_failed);
  if (!change) return;
  if (undone.replaced_release_count != change->edit_count && has_live_release(context.db, *change)) return;
  set_state(context, *change, ChangeState::rolled_back);
  change->rolled_back_by = undone.rollback;
  if (has_failed) {
    update_evidence(context, *change, failure->evidence());
    record_failure(context, *change, parse_stop(failure->stop()).value_or(Stop()), failure->encrypted_report());
  }
  record_rollback(context, *change);
}

// Returns the number of the change, or 0 if there is none.
ChangeNumber write_planned_change(ApplyContext& context, PlannedChange& planned, const Commit& commit) {
  ChangeNumber number = 0;
  if (planned.effect == Effect::publish && !commit.stored) {
    context.is_writing_quick_rollback = planned.is_quick_rollback;
    number = write_releases(context, planned, context.audit_action(), commit.migration);
    context.is_writing_quick_rollback = false;
  } else {
    Change& change = *planned.change;
    if (is_emergency(context)) change.emergency_reason = context.command.emergency_reason();
    (planned.effect == Effect::publish ? publish_stored_change : stage_change)(context, planned);
    report_change(context, change, planned.blocked_by);
    number = change.number;
  }
  end_superseded(context, planned, number, commit.title);
  if (planned.effect != Effect::publish) return number;
  for (Follower& follower : planned.followers)
    write_follower(context, follower);
  return number;
}

std::vector<PlannedChange> split_by_application(std::span<PlannedRelease> plans) {
  std::vector<PlannedChange> changes;
  std::map<std::pair<std::string_view, std::string_view>, std::size_t> indexes;
  for (PlannedRelease& plan : plans) {
    const ConfigAddress& address = plan.release.address;
    const auto [entry, is_new] = indexes.try_emplace({address.environment, address.application}, changes.size());
    (is_new ? changes.emplace_back() : changes[entry->second]).plans.push_back(&plan);
  }
  return changes;
}

}  // namespace

Result<> commit_changes(ApplyContext& context, std::span<PlannedRelease> plans, const Commit& commit) {
  std::vector<PlannedChange> changes = split_by_application(plans);
  if (commit.targeting != nullptr && changes.size() > 1) {
    const ConfigAddress& first = plans.front().release.address;
    return fail(errors::ChangeSpansApplications{.key = changes[1].plans.front()->release.address_text,
                                                .scope = first.environment + "/" + first.application});
  }
  std::unordered_map<std::string, std::size_t> positions;
  for (PlannedRelease& plan : plans) {
    plan.repairs = is_unloadable(context.command, plan);
    plan.unchanged = plan.unchanged && !plan.repairs;
    if (changes.size() > 1) positions.emplace(plan.release.address_text, positions.size());
  }
  for (PlannedChange& planned : changes) {
    TRYV(plan_change(context, planned, commit));
    report_plan(context, planned);
    find_undone_changes(context, planned, commit);
  }

  // Imported history goes first, because the releases of a change need consecutive IDs.
  for (PlannedChange& planned : changes) {
    if (planned.effect != Effect::publish) continue;
    for (PlannedRelease* const plan : planned.plans)
      store_imported_history(context, *plan);
  }
  std::vector<UndoneChange> undone;
  for (PlannedChange& planned : changes) {
    const ChangeNumber written = write_planned_change(context, planned, commit);
    for (const auto& [number, count] : planned.undone)
      undone.push_back({.number = number, .rollback = written, .replaced_release_count = count});
  }
  // The rollback of an environment undoes many thousands. In this order, it reads and writes each page once.
  std::ranges::sort(undone, {}, &UndoneChange::number);
  for (const UndoneChange& change : undone)
    mark_rolled_back(context, change, commit.failure);
  if (!context.has_changes()) context.audit_no_op();

  // Callers expect the results in the order of their items.
  if (auto& results = *context.outcome.mutable_published(); !positions.empty()) {
    std::vector<std::pair<std::size_t, log::PublishResult*>> ordered;
    ordered.reserve(static_cast<std::size_t>(results.size()));
    for (log::PublishResult& result : results)
      ordered.emplace_back(positions.at(result.address()), &result);
    std::ranges::stable_sort(ordered, {}, &decltype(ordered)::value_type::first);
    std::ranges::copy(std::views::values(ordered), results.pointer_begin());
  }
  return {};
}

void update_evidence(ApplyContext& context, Change& change, std::string_view serialized) {
  if (serialized.empty()) return;
  auto evidence = parse_evidence(serialized);
  if (!evidence) return;
  const std::optional<Experiment> last = change.evidence ? change.evidence->experiment : std::nullopt;
  if (std::optional<Experiment>& next = evidence->experiment; next && (!last || next->count != last->count))
    next->start_revision = context.get_or_assign_revision();
  const bool alters_experiment = evidence->experiment != last;
  if (alters_experiment) touch_withheld_configs(context, change);
  change.evidence = *std::move(evidence);
  if (alters_experiment) touch_withheld_configs(context, change);
}

Result<> check_open_quota(Database& db, const Change& change) {
  RowCursor others = db.query(
      "SELECT count(DISTINCT number), coalesce(sum(size), 0) FROM change c INDEXED BY change_without_releases "
      "CROSS JOIN change_edit e ON e.change = c.number WHERE first_release = 0 AND owner = ? AND state = 'open' "
      "AND number <> ?",
      change.owner, change.number);
  others.next();
  if (change.number == 0 && others.get_uint(0) >= kMaxOpenChanges)
    return fail(errors::TooManyOpenChanges{.author = change.owner, .limit = kMaxOpenChanges});
  std::uint64_t bytes = others.get_uint(1);
  for (const Edit& edit : change.edits)
    bytes += edit.size_bytes;
  if (bytes <= kMaxOpenBytes) return {};
  return fail(errors::OpenChangesTooLarge{.author = change.owner, .limit = format_byte_size(kMaxOpenBytes)},
              to_json_string({{"limit_bytes", kMaxOpenBytes}}));
}

ChangeNumber assign_change(ApplyContext& context, const Release& release) {
  if (context.staged_change != nullptr) return context.staged_change->number;
  const std::uint64_t release_id = context.apply_state.last_release_id + 1;
  std::vector<Change>& changes = context.new_changes;
  const bool continues = !changes.empty() && changes.back().application == release.address.application &&
                         changes.back().environment == release.address.environment &&
                         changes.back().first_release_id + changes.back().edit_count == release_id;
  if (!continues) {
    // In a migration, each release can have its own comment.
    const log::PublishConfigs& publishing = context.command.publish_configs();
    Change& change =
        changes.emplace_back(make_change(context, release.address, classify(context, release),
                                         publishing.migration().empty() ? release.comment : publishing.comment()));
    change.number = allocate_change_number(context);
    change.pipeline = context.command.pipeline();
    change.first_release_id = release_id;
    set_state(context, change, ChangeState::published);
    change.revision = change.state_revision;
  }
  ++changes.back().edit_count;
  return changes.back().number;
}

void write_new_changes(ApplyContext& context) {
  for (const Change& change : context.new_changes) {
    kChangeTable.with_column_values(
        change, [&](const auto&... values) { context.db.defer_insert("change", {values..., false}); });
  }
  context.new_changes.clear();
}

}  // namespace cc::state
