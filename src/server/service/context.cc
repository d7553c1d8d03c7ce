#include "server/service/context.h"

#include <utility>

namespace cc::service {

void replace_directory(Context& context, identity::UserDirectoryPtr directory) {
  context.directory = std::move(directory);
  context.sessions.refresh(context.directory, context.clock.wall());
}

bool replace_mappings(Context& context, std::shared_ptr<const NameMappings> mappings) {
  if (*mappings == *context.mappings) return false;
  context.mappings = std::move(mappings);
  context.sessions.wake_all();
  return true;
}

void revoke_tokens(Context& context, const identity::RevokedTokens& tokens) {
  context.sessions.revoke(tokens, context.clock.wall());
}

void stop_waiting(Context& context) {
  context.stopping = true;
  context.sessions.wake_all();
  context.probes.wake_all();
}

}  // namespace cc::service
