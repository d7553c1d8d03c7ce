#include "server/service/gray/rollouts.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/cluster/cluster_instances.h"
#include "server/service/configs/configs.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/proto/command.pb.h"
#include "store/state/gray/errors.h"
#include "store/state/gray/share_by_hand.h"

namespace cc::service {
namespace {

// The published release, if its changes need steps.
ReleasePtr published_with_steps(const Context& context, const log::Key& key) {
  if (!context.directory->needs_steps(key.environment(), key.application(), key.name())) return nullptr;
  ReleasePtr release =
      context.view.find(fmt::format("{}/{}/{}/{}", key.environment(), key.application(), key.cluster(), key.name()));
  return release && !release->deleted ? release : nullptr;
}

// False if the caller may not see the published content: the answer would confirm a guess.
bool keeps_text(const Context& context, const Call& call, const Release& published,
                const log::PublishConfigs::One& one) {
  if (one.remove() || one.format() != to_string(published.format)) return false;
  if (!may_skip_unchanged(context, call, published.key)) return false;
  if (one.from_draft() && !one.opened()) return false;  // the command lacks the content
  return decrypt_unguarded(context.keyring.get(), published.key_text, one.content()) == open_for_check(call, published);
}

}  // namespace

Task<> add_rollout_facts(Context& context, const Call& call, log::Command& command) {
  if (command.has_delete_config()) {
    const ReleasePtr published = published_with_steps(context, command.delete_config().key());
    if (!published) co_return;
    std::vector<std::string> keys{published->key_text};
    const std::set<std::string> unused = co_await configs_without_instances(context, call, std::move(keys));
    command.mutable_delete_config()->set_has_no_instances(!unused.empty());
    co_return;
  }
  log::PublishConfigs* const publishing =
      command.has_publish_configs()                ? command.mutable_publish_configs()
      : command.delete_application().has_configs() ? command.mutable_delete_application()->mutable_configs()
      : command.has_publish_change_request()       ? command.mutable_publish_change_request()->mutable_configs()
                                                   : nullptr;
  if (publishing == nullptr || publishing->action() == AuditAction::config_rollback) co_return;
  std::vector<std::string> keys;
  std::vector<log::PublishConfigs::One*> changed;
  for (log::PublishConfigs::One& one : *publishing->mutable_configs()) {
    const ReleasePtr published = published_with_steps(context, one.key());
    if (!published) continue;
    if (keeps_text(context, call, *published, one)) {
      one.set_same_text_as(published->revision);
    } else {
      keys.push_back(published->key_text);
      changed.push_back(&one);
    }
  }
  if (keys.empty()) co_return;
  const std::set<std::string> unused = co_await configs_without_instances(context, call, keys);
  for (std::size_t i = 0; i < keys.size(); ++i)
    changed[i]->set_has_no_instances(unused.contains(keys[i]));
}

Task<Result<>> check_reach(Context& context, Call call, const ConfigKey& key, GrayRule rule, std::uint32_t share) {
  constexpr std::size_t kSample = 10'000;
  const bool needs_steps = context.directory->needs_steps(key.environment, key.application, key.name);
  if (!needs_steps || !call.emergency.empty() || (!rule.has_audience() && rule.members.empty())) co_return Result<>{};
  CO_TRYV(allot(rule, share, {}));
  const InstanceRange range{.key = key.to_string()};
  const GrayMatcher matcher(rule, range.key);
  call.caller = system_caller();
  CO_TRY(const InstanceListing listing, co_await list_instances(context, call, range, kSample));
  std::size_t all = 0, reached = 0;
  for (const Instance& each : listing.items) {
    if (each.state == InstanceState::lost) continue;
    const ReleasePtr now = context.view.find(range.key, each.who);
    const bool has_one = now && !now->gray_name.empty() && !start_of_rollout(now->gray_name);
    ++all;
    reached += has_one || matcher.matches(each.who) ? 1 : 0;
  }
  if (reached <= 1 || reached * kSlots <= all * state::kMaxShareByHand) co_return Result<>{};
  co_return fail(
      errors::GrayReachesTooMany{
          .environment = key.environment, .key = range.key, .limit = percent_text(state::kMaxShareByHand)},
      R"({"rule":"steps"})");
}

Task<Result<RolloutStatus>> read_rollout(Context& context, const Call& call, std::string name) {
  CO_TRYV(authorize_somewhere(context, call, Permission::read, AuditAction::gray_list));
  co_return co_await query_state(context, call, Work::query, [&](const state::Queries& queries) {
    return queries.rollout(name, visible_to(call, Permission::read));
  });
}

}  // namespace cc::service
