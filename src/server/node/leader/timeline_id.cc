#include "server/node/leader/timeline_id.h"

#include "base/async/backoff.h"
#include "base/crypto/crypto.h"
#include "server/node/raft_future.h"
#include "store/proto/command.pb.h"
#include "store/state/sqlite/inspect_file.h"

namespace cc::node {

void assign_timeline_id(const LeaderJobContext& context, const std::stop_token& stop) {
  constexpr std::chrono::seconds kTimeout{10};
  for (Backoff backoff; !stop.stop_requested(); backoff.sleep(stop)) {
    if (context.get_cluster_id().empty()) continue;
    const auto timeline = state::read_timeline_from_file(context.settings.state_file());
    if (!timeline) continue;
    if (!timeline->id.empty()) return;
    // Any command assigns the timeline its ID. This one has no other effect, and includes a random part.
    log::Command command;
    command.set_time_ms(context.clock.wall_time().time_since_epoch().count());
    command.set_actor("system");
    command.mutable_write_probe()->set_id(random_id());
    RaftFuture<std::string> future;
    context.log.propose(command.SerializeAsString(), kTimeout, future.make_completion_callback());
    if (future.get(stop)) return;
  }
}

}  // namespace cc::node
