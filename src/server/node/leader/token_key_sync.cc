#include "server/node/leader/token_key_sync.h"

#include <chrono>
#include <string>
#include <vector>

#include "base/async/backoff.h"
#include "server/node/raft_future.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

Result<> replace_token_keys(const LeaderJobContext& context, const std::stop_token& stop) {
  constexpr std::chrono::seconds kTimeout{10};
  RaftFuture<void> barrier;  // waits for the commands of earlier leaders
  context.log.read_barrier(kTimeout, barrier.make_completion_callback());
  TRYV(barrier.get(stop));
  TRY(const std::vector<std::string> stored, context.queries.list_token_public_keys());
  const std::vector<std::string> configured = token_public_keys(context.settings);
  if (stored == configured) return {};
  log::Command command = make_system_command(context.clock.wall_time());
  command.mutable_put_token_keys()->mutable_public_keys()->Add(configured.begin(), configured.end());
  return propose_and_wait(context.log, command.SerializeAsString(), kTimeout, stop);
}

}  // namespace

void sync_token_public_keys(const LeaderJobContext& context, const std::stop_token& stop) {
  for (Backoff backoff; !stop.stop_requested(); backoff.sleep(stop)) {
    if (!context.get_cluster_id().empty() && replace_token_keys(context, stop)) return;
  }
}

}  // namespace cc::node
