#include "server/service/changes/targeting.h"

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/changes/change_access.h"
#include "server/service/changes/gray_reach.h"
#include "server/service/changes/targeting_updates.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/run_on_worker.h"
#include "store/state/changes/targeting.h"
#include "store/state/command_version.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxSampledInstances = 10'000;

Task<Result<std::vector<Change>>> load_active_changes(ServiceContext& services, const RequestContext& ctx,
                                                      const Change& change) {
  co_return co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::list_active_changes,
                                 change.environment, change.application);
}

// Gives `change` the audience and steps that the targeting starts from: its own, or those of the gray release that it
// supersedes by name. Removes that change from `others`.
void inherit_audience(Change& change, const std::string& name, std::vector<Change>& others) {
  const auto found = std::ranges::find_if(others, [&](const Change& other) {
    if (!is_in_progress(other.state)) return false;
    return is_in_progress(change.state) ? other.number == change.number
                                        : !name.empty() && other.name == name && other.overlaps(change);
  });
  if (found == others.end()) {
    change.audience = {};
    change.precedence = std::numeric_limits<Revision>::max();
    change.steps.reset();
    return;
  }
  change.audience = found->audience;
  change.precedence = found->precedence;
  change.steps = found->steps;
  others.erase(found);
}

// Returns the programs that read a config of the change, or would, except lost ones.
Task<Result<ProgramPage>> sample_programs(ServiceContext& services, const RequestContext& ctx, const Change& change) {
  CO_TRY(ProgramPage page, co_await list_programs(services, ctx, {}, &change, kMaxSampledInstances));
  std::erase_if(page.items, [](const Program& program) {
    return std::ranges::all_of(program.configs,
                               [](const MergedInstance& config) { return config.state == InstanceState::lost; });
  });
  co_return page;
}

// Returns true if the instance gets one of `earlier`, which are sorted by precedence, and that overlaps `change`.
bool gets_overlapping_change(const InstanceIdentity& instance, const Change& change,
                             const std::vector<std::pair<const Change*, AudienceMatcher>>& earlier) {
  std::vector<const Change*> taken;
  const auto overlaps_taken = [&](const Change& next) {
    return std::ranges::any_of(taken, [&](const Change* other) { return other->overlaps(next); });
  };
  for (const auto& [other, audience] : earlier) {
    if (audience.matches(instance) && !overlaps_taken(*other)) taken.push_back(other);
  }
  return overlaps_taken(change);
}

std::pair<int, Revision> precedence_key(const Change& change) {
  const bool names_instances = change.audience.has_selector() || change.audience.slots.empty();
  return {change.is_rollout() ? 2 : names_instances ? 0 : 1, change.precedence};
}

}  // namespace

Edit make_blank_edit(const ServiceContext& services, const ConfigAddress& address) {
  Edit edit{.address = address};
  const view::PackedRelease* const published = services.view.find_packed(address.to_string());
  if (published != nullptr && !published->is_deleted()) edit.base_release = published->number();
  return edit;
}

ReleasePtr find_gray_content(const ServiceContext& services, const ConfigAddress& address, std::string_view name) {
  const view::PackedRelease* const published = services.view.find_packed(address.to_string());
  if (name.empty() || published == nullptr || published->overlay() == nullptr) return nullptr;
  for (const ReleasePtr& content : published->overlay()->contents()) {
    if (content && content->change_name == name) return content;
  }
  return nullptr;
}

Task<Result<log::Targeting>> prepare_targeting(ServiceContext& services, const RequestContext& ctx, Change change,
                                               contract::Targeting targeting) {
  const bool starts = !is_in_progress(change.state);
  for (const Edit& edit : change.edits) {
    const ReleasePtr published = services.view.find(edit.address.to_string());
    if (published && published->load_error)
      co_return fail(Error(*published->load_error));  // No instance would get the edit.
  }
  CO_TRY(std::vector<Change> others, co_await load_active_changes(services, ctx, change));
  Revision audiences_revision = 0;
  for (const Change& other : others)
    audiences_revision = std::max(audiences_revision, other.state_revision);
  inherit_audience(change, targeting.name, others);
  CO_TRY(log::Targeting out, co_await merge_targeting(services, ctx, change, targeting));
  const std::uint32_t share_before = final_share(change);
  const std::uint32_t count_before = change.steps ? change.steps->instance_count : 0;
  const Audience audience_before = change.audience;
  ChangeFacts facts;
  CO_TRY(change, state::apply_targeting(std::move(change), out, {}, {}, facts));
  const bool may_widen = starts || out.has_selector() || final_share(change) > share_before ||
                         change.audience.share() > audience_before.share() ||
                         (change.steps && change.steps->instance_count > count_before);
  const auto requires_steps = [&](const Edit& edit) {
    return services.user_directory->requires_steps(change.environment, change.application, edit.address.name);
  };
  if (!may_widen || !ctx.emergency_reason.empty() || std::ranges::none_of(change.edits, requires_steps)) co_return out;
  // The state will choose the further slots among those that the others leave.
  const std::uint32_t share = change.audience.share();
  change.audience.slots = audience_before.slots;
  CO_TRYV(co_await check_gray_reach(services, ctx, std::move(change), share, std::move(others)));
  if (services.command_version >= state::kCommandVersion21) out.set_audiences_revision(audiences_revision);
  co_return out;
}

Task<Result<contract::AudiencePreview>> preview_audience(ServiceContext& services, const RequestContext& ctx,
                                                         contract::PreviewAudienceRequest request) {
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::change_read));
  Change change;
  if (request.change != 0) {
    // NOLINTNEXTLINE(cppcoreguidelines-slicing): only the stored change is needed
    CO_TRY(change, co_await load_change(services, ctx, request.change));
    const Permission permission = is_in_progress(change.state) ? Permission::read : Permission::read_draft;
    std::erase_if(change.edits,
                  [&](const Edit& edit) { return !ctx.caller->has_permission(permission, edit.address); });
    if (change.edits.empty()) co_return fail(errors::ChangeNotFound{.number = request.change});
  } else {
    for (const ConfigAddress& address : std::set(request.configs.begin(), request.configs.end()))
      change.edits.push_back(make_blank_edit(services, address));
    if (change.edits.empty()) co_return contract::AudiencePreview{};
    change.environment = change.edits.front().address.environment;
    change.application = change.edits.front().address.application;
  }
  for (const Edit& edit : change.edits)
    CO_TRYV(authorize(services, ctx, Permission::read, AuditAction::change_read, edit.address));
  CO_TRY(std::vector<Change> others, co_await load_active_changes(services, ctx, change));
  std::erase_if(others, [](const Change& other) { return !is_in_progress(other.state); });
  inherit_audience(change, request.targeting.name, others);
  // A guard selects no instances, and its errors are only for those who may publish.
  if (request.targeting.steps && request.targeting.steps->value) request.targeting.steps->value->guard.reset();
  CO_TRY(const log::Targeting targeting, co_await merge_targeting(services, ctx, change, request.targeting));
  ChangeFacts facts;
  CO_TRY(change, state::apply_targeting(std::move(change), targeting, {}, others, facts));
  std::ranges::sort(others, {}, precedence_key);
  std::vector<std::pair<const Change*, AudienceMatcher>> earlier;
  for (const Change& other : others) {
    if (precedence_key(other) < precedence_key(change)) earlier.emplace_back(&other, AudienceMatcher(other.audience));
  }

  const AudienceMatcher matcher(change.audience);
  CO_TRY(const ProgramPage page, co_await sample_programs(services, ctx, change));
  contract::AudiencePreview preview{.incomplete = page.is_incomplete() || !page.next_cursor.empty()};
  for (const Program& program : page.items) {
    const MergedInstance& instance = program.configs.front();
    const bool is_free = !gets_overlapping_change(instance.identity, change, earlier);
    preview.items.push_back({.name = escape_unprintable(instance.name_or_ip()),
                             .ip = instance.ip,
                             .labels = escape_unprintable(instance.identity.label_text),
                             .matches = is_free && matcher.matches_selector(instance.identity),
                             .selected = is_free && matcher.matches(instance.identity)});
  }
  co_return preview;
}

Task<bool> selects_no_instance(ServiceContext& services, const RequestContext& ctx, ChangeNumber number) {
  const RequestContext short_ctx = with_short_fan_out_deadline(services, ctx);
  const auto change = co_await load_change(services, short_ctx, number);
  if (!change || !is_in_progress(change->state)) co_return false;
  if (change->audience.slots.empty() && change->steps && change->steps->instance_count > 0) co_return false;
  const auto page = co_await list_programs(services, short_ctx, {}, &*change, kMaxSampledInstances);
  if (!page || page->is_incomplete() || !page->next_cursor.empty() || page->items.empty()) co_return false;
  const std::string address = change->edits.front().address.to_string();
  co_return std::ranges::none_of(page->items, [&](const Program& program) {
    const ReleasePtr served = services.view.find(address, program.configs.front().identity);
    return served && served->is_candidate && served->change_number == number;
  });
}

}  // namespace cc::service
