#include "server/service/context.h"

#include <utility>

namespace cc::service {

void replace_user_directory(ServiceContext& services, identity::UserDirectoryPtr directory) {
  services.user_directory = std::move(directory);
  services.sessions.refresh(services.user_directory, services.clock.wall_time());
}

bool replace_mappings_if_changed(ServiceContext& services, std::shared_ptr<const NameMappings> mappings) {
  if (*mappings == *services.mappings) return false;
  services.mappings = std::move(mappings);
  services.sessions.notify_all_listeners();
  return true;
}

void revoke_tokens(ServiceContext& services, const identity::RevokedTokens& tokens) {
  services.sessions.revoke_tokens(tokens, services.clock.wall_time());
}

void cancel_waiting_requests(ServiceContext& services) {
  services.stopping = true;
  services.sessions.notify_all_listeners();
  services.recent_probes.wake_all_waiters();
}

}  // namespace cc::service
