// Starts and changes gray releases.
#include <algorithm>
#include <utility>
#include <vector>

#include "store/state/apply/apply_context.h"
#include "store/state/apply/audit_quotas.h"
#include "store/state/apply/change_log.h"
#include "store/state/apply/change_rules.h"
#include "store/state/apply/conflicts.h"
#include "store/state/apply/pipeline_marks.h"
#include "store/state/gray/errors.h"
#include "store/state/gray/gray_commands.h"
#include "store/state/gray/gray_periods.h"
#include "store/state/gray/gray_rows.h"
#include "store/state/gray/rollout.h"

namespace cc::state {
namespace {

// The reason why steps are paused: GrayRelease::problem.
constexpr std::string_view kNotApproved =
    "the new content has no approvals: publish a change request with it for this gray release (config-center change "
    "publish --gray), or change the percentage by hand";

bool is_missing_approvals(const ApplyContext& context, const ConfigAddress& address) {
  return count_approvals(context, address.to_string()) < get_change_rules(context, address).approvals;
}

Result<> check_steps_allowed(const ApplyContext& context, const log::PutGrayRelease& op, const ConfigAddress& address) {
  if (op.steps().empty() || !is_missing_approvals(context, address)) return {};
  return fail(
      errors::GrayStepsWithoutApprovals{.environment = describe_rules_scope(get_change_rules(context, address))});
}

// Whether the command only pauses the steps, which is always allowed.
bool only_pauses(const log::PutGrayRelease& op, const log::PublishConfigs::Item* content) {
  return op.paused() && content == nullptr && !op.has_rule() && !op.has_share() && !op.has_steps();
}

void write(ApplyContext& context, const GrayRelease& gray, const std::string& content) {
  put_row<kGrayTable, "content">(context.db, gray, Blob{content});
  context.touched_gray_configs.try_emplace(gray.address);
}

// The number of slots of the gray release. `before`: the number that it has, unless it starts.
Result<std::uint32_t> compute_share(const log::PutGrayRelease& op, const GraySteps& steps,
                                    std::optional<std::uint32_t> before) {
  const bool has_steps = !steps.shares.empty();
  if (op.has_share()) {
    if (steps.instances != 0) return fail(errors::GrayFirstStepGivenTwice{});
    if (!has_steps || steps.shares.front() > op.share()) return op.share();
    return fail(errors::GrayFirstStepTooSmall{.step = format_slot_percent(steps.shares.front()),
                                              .percentage = format_slot_percent(op.share())});
  }
  if (steps.instances != 0 || !op.rule().members().empty()) return before.value_or(0);
  const bool loses_its_members = before == 0U && op.has_rule();
  if (before && !loses_its_members) return *before;
  return has_steps ? steps.shares.front() : kGraySlotCount;
}

Result<> assign_content(ApplyContext& context, const log::PublishConfigs::Item& item, const ConfigWithGray& gray_config,
                        GrayRelease& gray) {
  TRY(gray.format, parse_format(item.format()));
  TRYV(check_unchanged_since_ci_check(context, gray_config.address));
  gray.secret = gray_config.current.is_secret;
  if (gray.secret && context.apply_state.keyring_generation == 0) return fail(errors::NoKeyringYet{});
  TRYV(check_content_encryption(context, gray_config.address, item.content(), gray.secret));
  TRYV(check_schemas_unchanged(context, gray_config.address, item.schema_revision()));
  if (item.has_compared_revision())
    TRYV(check_no_newer_encrypted_values(context, gray_config.address, gray_config.current, item.compared_revision()));
  gray.md5 = item.md5();
  gray.sha256 = item.sha256();
  gray.size = item.content().size();
  gray.base_release = gray_config.current.number;
  return {};
}

void assign_steps(ApplyContext& context, const log::PutGrayRelease& op, GrayRelease& gray, GraySteps steps) {
  if (op.has_steps()) gray.steps = std::move(steps);
  if (op.has_steps() || op.has_paused()) {
    gray.paused = op.paused();
    gray.problem.clear();
    gray.steps.tried_members.clear();
    gray.due_at = step_deadline(context, gray.steps);
  }
  if (op.has_steps() || (op.has_paused() && !op.paused()))
    gray.steps_actor = gray.steps == GraySteps() ? std::string() : context.command.actor();
}

// Removes steps that would change nothing.
void drop_reached_steps(GrayRelease& gray) {
  std::erase_if(gray.steps.shares, [&](std::uint32_t share) { return share <= gray.rule.slot_count(); });
  if (!gray.steps.has_next_step() && !gray.steps.has_guard()) gray.due_at = Timestamp{};
}

// After a change of the content or the instances by hand. The next step waits for the whole time again, so that each
// content and percentage lasts as long as a step. Content from an emergency has no approvals, so the leader could not
// continue: the steps are paused until a change request with this content is published for the gray release.
void adjust_steps(const ApplyContext& context, const ConfigAddress& address, bool has_new_content, GrayRelease& gray) {
  gray.due_at = step_deadline(context, gray.steps);
  if (!gray.steps.has_next_step() || !has_new_content) return;
  const bool is_approved = context.review || !is_missing_approvals(context, address);
  if (!is_approved && !gray.paused) {
    gray.paused = true;
    gray.problem = kNotApproved;
  } else if (is_approved && gray.problem == kNotApproved) {
    gray.paused = false;
    gray.problem.clear();
  }
}

// Changes the other members of the group like `changed`.
Result<std::vector<PlannedGrayRelease>> plan_other_members(ApplyContext& context, const log::PutGrayRelease& op,
                                                           const GrayRelease& changed, const GrayGroup& group) {
  const bool pauses = only_pauses(op, op.has_content() ? &op.content() : nullptr);
  std::vector<PlannedGrayRelease> plans;
  for (const GrayRelease& member : group.members) {
    if (member.address == changed.address || tie_shared_fields(member) == tie_shared_fields(changed)) continue;
    context.set_audit_action(AuditAction::gray_change, member.address);
    TRY(const ConfigWithGray gray_config, find_config_with_gray(context, member.address, member.name));
    load_gray_review(context, member);
    const ConfigAddress address = ConfigAddress::from_parts(split_config_address(member.address));
    if (!pauses) TRYV(check_change_allowed(context, address));
    TRYV(check_steps_allowed(context, op, address));
    if (op.has_rule() || changed.rule.slot_count() > member.rule.slot_count())
      TRYV(check_can_expand(context, member, gray_config.current, op.schema_revision()));
    PlannedGrayRelease& planned = plans.emplace_back(PlannedGrayRelease{.before = member, .release = member});
    tie_shared_fields(planned.release) = tie_shared_fields(changed);
    TRYV(check_manual_gray_change(context, op, planned));
  }
  return plans;
}

}  // namespace

Result<PlannedGrayRelease> plan_gray_release(ApplyContext& context, const log::PutGrayRelease& op,
                                             const log::ConfigAddress& config, const log::PublishConfigs::Item* content,
                                             const GrayGroup& group) {
  const ConfigAddress address = to_config_address(config);
  context.set_audit_action(AuditAction::gray_start, address.to_string());
  TRY(const ConfigWithGray gray_config, find_config_with_gray(context, context.audit_target(), op.name()));
  const bool starts = !gray_config.selected;
  if (!starts) context.set_audit_action(AuditAction::gray_change, gray_config.address);
  if (!starts && content == nullptr) load_gray_review(context, *gray_config.selected);
  if (!only_pauses(op, content)) TRYV(check_change_allowed(context, address));
  TRYV(check_steps_allowed(context, op, address));
  if (op.has_expected()) TRYV(check_gray_precondition(op.expected(), gray_config, op.name()));
  if (starts && content == nullptr)
    return fail(errors::GrayReleaseNeedsContent{.key = gray_config.address, .name = op.name()});
  if (starts && gray_config.gray_releases.size() >= kMaxGrayReleases) {
    return fail(errors::TooManyGrayReleases{.key = gray_config.address, .limit = gray_config.gray_releases.size()});
  }
  PlannedGrayRelease planned{
      .before = gray_config.selected,
      .release = gray_config.selected.value_or(GrayRelease{.address = gray_config.address, .name = op.name()}),
      .content = content};
  GrayRelease& gray = planned.release;
  if (group.prototype) tie_shared_fields(gray) = tie_shared_fields(*group.prototype);
  gray.rule.group = group.number;
  TRY(GraySteps steps, parse_gray_steps(op.steps()));
  TRY(const std::uint32_t share,
      compute_share(op, steps, starts && !group.prototype ? std::nullopt : std::optional(gray.rule.slot_count())));
  const bool expands = op.has_rule() || share > gray.rule.slot_count();
  if (content == nullptr && expands) TRYV(check_can_expand(context, gray, gray_config.current, op.schema_revision()));
  if (op.has_rule()) {
    gray.rule.labels.assign(op.rule().labels().begin(), op.rule().labels().end());
    gray.rule.ip_ranges.assign(op.rule().addresses().begin(), op.rule().addresses().end());
    gray.rule.members.assign(op.rule().members().begin(), op.rule().members().end());
  }
  if (starts || op.has_rule() || op.has_share() || group.prototype)
    TRYV(allocate_slots(gray.rule, share, group.other_rules));
  if (content != nullptr) {
    TRYV(assign_content(context, *content, gray_config, gray));
    gray.author = context.command.actor();
    gray.source = context.release_provenance(gray_config.address);
    gray.change_request = context.review ? context.review->change_request_number : 0;
    gray.reviewed_revision = context.review ? context.review->content_revision : 0;
    if (context.review) {
      const auto author = context.review->author_by_address.find(gray_config.address);
      if (author != context.review->author_by_address.end()) gray.author = author->second;
    }
  }
  assign_steps(context, op, gray, std::move(steps));
  drop_reached_steps(gray);
  if (content != nullptr || expands) adjust_steps(context, address, content != nullptr, gray);
  if (op.has_comment()) gray.comment = op.comment();
  return planned;
}

void store_gray_release(ApplyContext& context, PlannedGrayRelease& planned) {
  const bool starts = !planned.before;
  GrayRelease& gray = planned.release;
  gray.revision = context.get_or_assign_revision();
  if (starts) {
    gray.start_revision = gray.revision;
    gray.started_at = context.now();
    gray.started_by = context.command.actor();
  }
  if (planned.content != nullptr) {
    gray.content_revision = gray.revision;
    gray.content_id = resolve_content_id(context, gray);
    write(context, gray, planned.content->content());
  } else {
    update_gray_metadata(context, gray);
  }
  record_gray_period(context, gray);
  context.outcome.set_created(starts);
  add_gray_release_to_change_log(context, starts ? AuditAction::gray_start : AuditAction::gray_change, gray,
                                 gray.comment);
  const std::string_view content = planned.content != nullptr ? planned.content->content() : std::string_view();
  context.audit_change(starts ? AuditAction::gray_start : AuditAction::gray_change, gray.address,
                       starts ? "" : to_audit_json(*planned.before),
                       add_encrypted_values_flag(to_audit_json(gray), content));
}

Result<> apply(ApplyContext& context, const log::PutGrayRelease& op) {
  const GrayGroup group = find_gray_group(context.db, to_config_address(op.address()).to_string(), op.name());
  TRY(PlannedGrayRelease planned,
      plan_gray_release(context, op, op.address(), op.has_content() ? &op.content() : nullptr, group));
  TRYV(check_manual_gray_change(context, op, planned));
  auto reviewed = std::exchange(context.review, std::nullopt);
  TRY(std::vector<PlannedGrayRelease> others, plan_other_members(context, op, planned.release, group));
  if (!others.empty()) TRYV(check_known_members(context, op.linked_configs(), group));

  context.review = std::move(reviewed);
  store_gray_release(context, planned);
  for (PlannedGrayRelease& other : others) {
    load_gray_review(context, other.release);
    store_gray_release(context, other);
    context.outcome.add_linked_configs(other.release.address);
  }
  return {};
}

}  // namespace cc::state
