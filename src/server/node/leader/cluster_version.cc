#include "server/node/leader/cluster_version.h"

#include "base/async/interruptible_sleep.h"
#include "server/node/logger.h"
#include "server/node/raft_future.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

constexpr std::chrono::milliseconds kVersionPollInterval{500};
constexpr std::chrono::seconds kVersionUpgradeTimeout{10};

Result<> propose_cluster_version(std::uint64_t version, const LeaderJobContext& context, const std::stop_token& stop) {
  log::Command command;
  command.set_time_ms(context.clock.wall_time().time_since_epoch().count());
  command.set_actor("system");
  command.mutable_raise_version()->set_version(static_cast<std::uint32_t>(version));
  RaftFuture<std::string> future;
  context.log.propose(command.SerializeAsString(), kVersionUpgradeTimeout, future.make_completion_callback());
  TRYV(future.get(stop));
  return {};
}

}  // namespace

void upgrade_cluster_version(const LeaderJobContext& context, const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const consensus::Status status = context.log.status();
    if (status.command_versions.active >= status.command_versions.max_supported) return;
    if (const std::uint64_t next = status.max_common_command_version;
        next > status.command_versions.active && !context.get_cluster_id().empty()) {
      if (const auto raised = propose_cluster_version(next, context, stop); raised) {
        kLog.info("all nodes support newer commands: raised the command version of the cluster",
                  {{"version", next}, {"before", status.command_versions.active}});
      } else if (!stop.stop_requested()) {
        kLog.warn("cannot raise the command version of the cluster; retrying", {{"reason", raised.error()}});
      }
    }
    interruptible_sleep(kVersionPollInterval, stop);
  }
}

}  // namespace cc::node
