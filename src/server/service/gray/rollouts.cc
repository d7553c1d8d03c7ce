#include "server/service/gray/rollouts.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/configs/configs.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/proto/command.pb.h"
#include "store/state/gray/errors.h"
#include "store/state/gray/manual_share.h"

namespace cc::service {
namespace {

// The published release, if its changes need steps.
ReleasePtr published_with_steps(const ServiceContext& services, const log::ConfigAddress& key) {
  if (!services.user_directory->requires_rollout(key.environment(), key.application(), key.name())) return nullptr;
  ReleasePtr release =
      services.view.find(fmt::format("{}/{}/{}/{}", key.environment(), key.application(), key.cluster(), key.name()));
  return release && !release->deleted && !release->load_error ? release : nullptr;
}

// False if the caller may not see the published content: the answer would confirm a guess.
bool keeps_text(const ServiceContext& services, const RequestContext& ctx, const Release& published,
                const log::PublishConfigs::Item& item) {
  if (item.remove() || item.format() != to_string(published.format)) return false;
  if (!can_skip_unchanged_publish(services, ctx, published.address)) return false;
  if (item.from_draft() && !item.has_draft_content()) return false;  // the command lacks the content
  return decrypt_without_access_check(services.keyring.get(), published.address_text, item.content()) ==
         read_content_for_validation(ctx, published);
}

}  // namespace

Task<> add_rollout_hints(ServiceContext& services, const RequestContext& ctx, log::Command& command) {
  if (command.has_delete_config()) {
    const ReleasePtr published = published_with_steps(services, command.delete_config().address());
    if (!published) co_return;
    std::vector<std::string> addresses{published->address_text};
    const std::set<std::string> unused = co_await find_configs_without_instances(services, ctx, std::move(addresses));
    command.mutable_delete_config()->set_has_no_instances(!unused.empty());
    co_return;
  }
  log::PublishConfigs* const publishing =
      command.has_publish_configs()                ? command.mutable_publish_configs()
      : command.delete_application().has_configs() ? command.mutable_delete_application()->mutable_configs()
      : command.has_publish_change_request()       ? command.mutable_publish_change_request()->mutable_configs()
                                                   : nullptr;
  if (publishing == nullptr || publishing->action() == AuditAction::config_rollback) co_return;
  std::vector<std::string> addresses;
  std::vector<log::PublishConfigs::Item*> changed;
  for (log::PublishConfigs::Item& item : *publishing->mutable_configs()) {
    const ReleasePtr published = published_with_steps(services, item.address());
    if (!published) continue;
    if (keeps_text(services, ctx, *published, item)) {
      item.set_same_plaintext_revision(published->revision);
    } else {
      addresses.push_back(published->address_text);
      changed.push_back(&item);
    }
  }
  if (addresses.empty()) co_return;
  const std::set<std::string> unused = co_await find_configs_without_instances(services, ctx, addresses);
  for (std::size_t i = 0; i < addresses.size(); ++i)
    changed[i]->set_has_no_instances(unused.contains(addresses[i]));
}

Task<Result<>> check_gray_coverage(ServiceContext& services, RequestContext ctx, const ConfigAddress& address,
                                   GrayRule rule, std::uint32_t share) {
  constexpr std::size_t kSample = 10'000;
  const bool needs_steps =
      services.user_directory->requires_rollout(address.environment, address.application, address.name);
  if (!needs_steps || !ctx.emergency_reason.empty() || (!rule.has_audience() && rule.members.empty()))
    co_return Result<>{};
  CO_TRYV(allocate_slots(rule, share, {}));
  const InstanceQueryRange range{.address = address.to_string()};
  const GrayMatcher matcher(rule, range.address);
  ctx.caller = system_caller();
  CO_TRY(const InstancePage listing, co_await list_instances(services, ctx, range, kSample));
  std::size_t total = 0, reached = 0;
  for (const ClientInstance& instance : listing.items) {
    if (instance.state == InstanceState::lost) continue;
    const ReleasePtr current = services.view.find(range.address, instance.identity);
    const bool has_gray = current && !current->gray_name.empty() && !parse_rollout_revision(current->gray_name);
    ++total;
    reached += has_gray || matcher.matches(instance.identity) ? 1 : 0;
  }
  if (reached <= 1 || reached * kGraySlotCount <= total * state::kMaxManualShare) co_return Result<>{};
  co_return fail(errors::GrayReachesTooMany{.environment = address.environment,
                                            .key = range.address,
                                            .limit = format_slot_percent(state::kMaxManualShare)},
                 R"({"rule":"steps"})");
}

Task<Result<RolloutStatus>> read_rollout(ServiceContext& services, const RequestContext& ctx, std::string name) {
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::gray_list));
  CO_TRY(RolloutStatus status,
         co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
           return queries.get_rollout(name, make_visibility_filter(ctx, Permission::read));
         }));
  const auto is_left_out = [&](const auto& config) { return is_unlisted(services, *ctx.caller, config.address); };
  if (std::erase_if(status.configs, is_left_out) != 0) status.reason.clear();  // It can name one of them.
  if (status.configs.empty()) co_return fail(errors::RolloutNotFound{.name = name});
  co_return status;
}

}  // namespace cc::service
