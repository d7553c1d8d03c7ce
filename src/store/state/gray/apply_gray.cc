// Starts and changes gray releases.
#include <algorithm>
#include <utility>
#include <vector>

#include "store/state/apply/apply_context.h"
#include "store/state/apply/audit_shares.h"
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

bool lacks_approvals(const ApplyContext& context, const ConfigKey& key) {
  return approvals_for(context, key.to_string()) < rules_for(context, key).approvals;
}

Result<> check_steps_allowed(const ApplyContext& context, const log::PutGrayRelease& what, const ConfigKey& key) {
  if (what.steps().empty() || !lacks_approvals(context, key)) return {};
  return fail(errors::GrayStepsWithoutApprovals{.environment = place_of_rules(rules_for(context, key))});
}

// Whether the command only pauses the steps, which is always allowed.
bool only_pauses(const log::PutGrayRelease& what, const log::PublishConfigs::One* content) {
  return what.held() && content == nullptr && !what.has_rule() && !what.has_share() && !what.has_steps();
}

void write(ApplyContext& context, const GrayRelease& gray, const std::string& content) {
  put_row<kGrayTable, "content">(context.db, gray, Blob{content});
}

// The number of slots of the gray release. `before`: the number that it has, unless it starts.
Result<std::uint32_t> share_of(const log::PutGrayRelease& what, const GraySteps& steps,
                               std::optional<std::uint32_t> before) {
  const bool has_steps = !steps.shares.empty();
  if (what.has_share()) {
    if (steps.instances != 0) return fail(errors::GrayFirstStepGivenTwice{});
    if (!has_steps || steps.shares.front() > what.share()) return what.share();
    return fail(errors::GrayFirstStepTooSmall{.step = percent_text(steps.shares.front()),
                                              .percentage = percent_text(what.share())});
  }
  if (steps.instances != 0 || !what.rule().members().empty()) return before.value_or(0);
  const bool loses_its_members = before == 0U && what.has_rule();
  if (before && !loses_its_members) return *before;
  return has_steps ? steps.shares.front() : kSlots;
}

Result<> take_content(ApplyContext& context, const log::PublishConfigs::One& given, const ConfigWithGray& of,
                      GrayRelease& gray) {
  TRY(gray.format, parse_format(given.format()));
  TRYV(check_pipeline_is_current(context, of.key));
  gray.secret = of.current.secret;
  if (gray.secret && context.cursor.keyring == 0) return fail(errors::NoKeyringYet{});
  TRYV(check_sealed(context, of.key, given.content(), gray.secret));
  TRYV(check_schemas(context, of.key, given.schemas()));
  if (given.has_compared_with()) TRYV(check_compared(context, of.key, of.current, given.compared_with()));
  gray.md5 = given.md5();
  gray.sha256 = given.sha256();
  gray.size = given.content().size();
  gray.base_version = of.current.version;
  return {};
}

void take_steps(ApplyContext& context, const log::PutGrayRelease& what, GrayRelease& gray, GraySteps steps) {
  if (what.has_steps()) gray.steps = std::move(steps);
  if (what.has_steps() || what.has_held()) {
    gray.held = what.held();
    gray.problem.clear();
    gray.steps.tried.clear();
    gray.due = end_of_step(context, gray.steps);
  }
  if (what.has_steps() || (what.has_held() && !what.held()))
    gray.steps_by = gray.steps == GraySteps() ? std::string() : context.command.actor();
}

// Removes steps that would change nothing.
void drop_reached_steps(GrayRelease& gray) {
  std::erase_if(gray.steps.shares, [&](std::uint32_t share) { return share <= gray.rule.share(); });
  if (!gray.steps.goes_on() && !gray.steps.has_guard()) gray.due = Wall{};
}

// After a change of the content or the instances by hand. The next step waits for the whole time again, so that each
// content and percentage lasts as long as a step. Content from an emergency has no approvals, so the leader could not
// continue: the steps are paused until a change request with this content is published for the gray release.
void adjust_steps(const ApplyContext& context, const ConfigKey& key, bool has_new_content, GrayRelease& gray) {
  gray.due = end_of_step(context, gray.steps);
  if (!gray.steps.goes_on() || !has_new_content) return;
  const bool is_approved = context.reviewed || !lacks_approvals(context, key);
  if (!is_approved && !gray.held) {
    gray.held = true;
    gray.problem = kNotApproved;
  } else if (is_approved && gray.problem == kNotApproved) {
    gray.held = false;
    gray.problem.clear();
  }
}

// Changes the other members of the group like `changed`.
Result<std::vector<PlannedGrayRelease>> plan_other_members(ApplyContext& context, const log::PutGrayRelease& what,
                                                           const GrayRelease& changed, const GrayGroup& group) {
  const bool pauses = only_pauses(what, what.has_content() ? &what.content() : nullptr);
  std::vector<PlannedGrayRelease> all;
  for (const GrayRelease& member : group.members) {
    if (member.key == changed.key || common_part(member) == common_part(changed)) continue;
    context.set_action(AuditAction::gray_change, member.key);
    TRY(const ConfigWithGray of, find_config_with_gray(context, member.key, member.name));
    take_approvals(context, member);
    const ConfigKey key = ConfigKey::of(parts_of(member.key));
    if (!pauses) TRYV(check_change_allowed(context, key));
    TRYV(check_steps_allowed(context, what, key));
    if (what.has_rule() || changed.rule.share() > member.rule.share())
      TRYV(check_may_reach_more(context, member, of.current, what.schemas()));
    PlannedGrayRelease& planned = all.emplace_back(PlannedGrayRelease{.before = member, .release = member});
    common_part(planned.release) = common_part(changed);
    TRYV(check_gray_by_hand(context, what, planned));
  }
  return all;
}

}  // namespace

Result<PlannedGrayRelease> plan_gray_release(ApplyContext& context, const log::PutGrayRelease& what,
                                             const log::Key& config, const log::PublishConfigs::One* content,
                                             const GrayGroup& group) {
  const ConfigKey key = key_of(config);
  context.set_action(AuditAction::gray_start, key.to_string());
  TRY(const ConfigWithGray of, find_config_with_gray(context, context.target(), what.name()));
  const bool starts = !of.named;
  if (!starts) context.set_action(AuditAction::gray_change, of.key);
  if (!starts && content == nullptr) take_approvals(context, *of.named);
  if (!only_pauses(what, content)) TRYV(check_change_allowed(context, key));
  TRYV(check_steps_allowed(context, what, key));
  if (what.has_expected()) TRYV(check_expected_gray(what.expected(), of, what.name()));
  if (starts && content == nullptr) return fail(errors::GrayReleaseNeedsContent{.key = of.key, .name = what.name()});
  if (starts && of.all.size() >= kMaxGrayReleases) {
    return fail(errors::TooManyGrayReleases{.key = of.key, .limit = of.all.size()});
  }
  PlannedGrayRelease planned{.before = of.named,
                             .release = of.named.value_or(GrayRelease{.key = of.key, .name = what.name()}),
                             .content = content};
  GrayRelease& gray = planned.release;
  if (group.joined) common_part(gray) = common_part(*group.joined);
  gray.rule.group = group.number;
  TRY(GraySteps steps, parse_steps(what.steps()));
  TRY(const std::uint32_t share,
      share_of(what, steps, starts && !group.joined ? std::nullopt : std::optional(gray.rule.share())));
  const bool reaches_more = what.has_rule() || share > gray.rule.share();
  if (content == nullptr && reaches_more) TRYV(check_may_reach_more(context, gray, of.current, what.schemas()));
  if (what.has_rule()) {
    gray.rule.labels.assign(what.rule().labels().begin(), what.rule().labels().end());
    gray.rule.addresses.assign(what.rule().addresses().begin(), what.rule().addresses().end());
    gray.rule.members.assign(what.rule().members().begin(), what.rule().members().end());
  }
  if (starts || what.has_rule() || what.has_share() || group.joined) TRYV(allot(gray.rule, share, group.others));
  if (content != nullptr) {
    TRYV(take_content(context, *content, of, gray));
    gray.author = context.command.actor();
    gray.source = context.source_of(of.key);
    gray.change_request = context.reviewed ? context.reviewed->number : 0;
    gray.reviewed = context.reviewed ? context.reviewed->contents : 0;
    if (context.reviewed) {
      const auto author = context.reviewed->authors.find(of.key);
      if (author != context.reviewed->authors.end()) gray.author = author->second;
    }
  }
  take_steps(context, what, gray, std::move(steps));
  drop_reached_steps(gray);
  if (content != nullptr || reaches_more) adjust_steps(context, key, content != nullptr, gray);
  if (what.has_comment()) gray.comment = what.comment();
  return planned;
}

void store_gray_release(ApplyContext& context, PlannedGrayRelease& planned) {
  const bool starts = !planned.before;
  GrayRelease& gray = planned.release;
  gray.revision = context.revision();
  if (starts) {
    gray.begun = gray.revision;
    gray.started = context.now();
    gray.started_by = context.command.actor();
  }
  if (planned.content != nullptr) {
    gray.content_revision = gray.revision;
    gray.content_id = content_id_of(context, gray);
    write(context, gray, planned.content->content());
  } else {
    write_without_content(context, gray);
  }
  note_gray_period(context, gray);
  context.outcome.set_created(starts);
  log_gray_change(context, starts ? AuditAction::gray_start : AuditAction::gray_change, gray, gray.comment);
  tell_of_gray_releases(context, gray.key, planned.content != nullptr);
  const std::string_view content = planned.content != nullptr ? planned.content->content() : std::string_view();
  context.audit_change(starts ? AuditAction::gray_start : AuditAction::gray_change, gray.key,
                       starts ? "" : describe(*planned.before), mark_encrypted_values(describe(gray), content));
}

Result<> apply(ApplyContext& context, const log::PutGrayRelease& what) {
  const GrayGroup group = find_gray_group(context.db, key_of(what.key()).to_string(), what.name());
  TRY(PlannedGrayRelease planned,
      plan_gray_release(context, what, what.key(), what.has_content() ? &what.content() : nullptr, group));
  TRYV(check_gray_by_hand(context, what, planned));
  auto reviewed = std::exchange(context.reviewed, std::nullopt);
  TRY(std::vector<PlannedGrayRelease> others, plan_other_members(context, what, planned.release, group));
  if (!others.empty()) TRYV(check_known_members(context, what.others(), group));

  context.reviewed = std::move(reviewed);
  store_gray_release(context, planned);
  for (PlannedGrayRelease& other : others) {
    take_approvals(context, other.release);
    store_gray_release(context, other);
    context.outcome.add_others(other.release.key);
  }
  return {};
}

}  // namespace cc::state
