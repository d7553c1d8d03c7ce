#include "server/service/changes/step_hints.h"

#include <set>
#include <string>
#include <vector>

#include "server/service/configs/command_conversion.h"
#include "server/service/instances/instance_queries.h"
#include "server/service/scopes/redirection.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

bool requires_steps(const ServiceContext& services, const log::ConfigAddress& address) {
  return services.user_directory->requires_steps(address.environment(), address.application(), address.name());
}

// Returns false if the caller may not see the published content, because the answer would confirm a guess.
bool keeps_text(const ServiceContext& services, const RequestContext& ctx, const Release& published,
                const log::PublishConfigs::Item& item) {
  if (item.remove() || item.format() != to_string(published.format)) return false;
  if (!can_skip_unchanged_publish(services, ctx, published.address)) return false;
  if (item.from_draft() && !item.has_draft_content()) return false;  // The command lacks the content.
  return decrypt_without_access_check(services.keyring.get(), published.address_text, item.content()) ==
         read_content_for_validation(ctx, published);
}

}  // namespace

Task<> add_step_hints(ServiceContext& services, const RequestContext& ctx, log::Command& command) {
  co_await add_redirection(services, ctx, command);
  EditedConfigs configs;
  if (command.has_delete_config()) {
    if (!requires_steps(services, command.delete_config().address())) co_return;
    configs.emplace(from_proto(command.delete_config().address()).to_string(), std::nullopt);
    const std::set<std::string> unused = co_await find_configs_without_instances(services, ctx, configs);
    command.mutable_delete_config()->set_has_no_instances(!unused.empty());
    co_return;
  }
  log::PublishConfigs* const publishing =
      command.has_publish_configs()                ? command.mutable_publish_configs()
      : command.delete_application().has_configs() ? command.mutable_delete_application()->mutable_configs()
      : command.publish_change().has_configs()     ? command.mutable_publish_change()->mutable_configs()
                                                   : nullptr;
  if (publishing == nullptr || publishing->action() == AuditAction::config_rollback) co_return;
  std::vector<log::PublishConfigs::Item*> changed;
  for (log::PublishConfigs::Item& item : *publishing->mutable_configs()) {
    if (!requires_steps(services, item.address())) continue;
    std::string address = from_proto(item.address()).to_string();
    const ReleasePtr published = services.view.find(address);
    if (published && !published->deleted && !published->load_error && keeps_text(services, ctx, *published, item)) {
      item.set_same_plaintext_revision(published->revision);
    } else {
      // A format that is not known yet may have keys.
      configs.emplace(
          std::move(address),
          item.remove() ? std::nullopt : std::optional(parse_format(item.format()).value_or(ConfigFormat::yaml)));
      changed.push_back(&item);
    }
  }
  if (configs.empty()) co_return;
  const std::set<std::string> unused = co_await find_configs_without_instances(services, ctx, configs);
  for (log::PublishConfigs::Item* const item : changed)
    item->set_has_no_instances(unused.contains(from_proto(item->address()).to_string()));
}

}  // namespace cc::service
