#include "server/node/leader/cluster_version.h"

#include "base/async/interruptible_sleep.h"
#include "server/node/leader/wait_for_log.h"
#include "server/node/logger.h"
#include "store/proto/command.pb.h"

namespace cc::node {
namespace {

constexpr std::chrono::milliseconds kAskAgain{500};
constexpr std::chrono::seconds kRaiseTimeout{10};

Result<> raise_to(std::uint64_t version, consensus::Log& log, const Clock& clock, const std::stop_token& stop) {
  log::Command command;
  command.set_time_ms(clock.wall().time_since_epoch().count());
  command.set_actor("system");
  command.mutable_raise_version()->set_version(static_cast<std::uint32_t>(version));
  LogFuture<std::string> answer;
  log.propose(command.SerializeAsString(), kRaiseTimeout, answer.callback());
  TRYV(answer.get(stop));
  return {};
}

}  // namespace

void raise_version(consensus::Log& log, const Clock& clock, const std::function<std::string()>& cluster_id,
                   const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const consensus::Status status = log.status();
    if (status.versions.used >= status.versions.known) return;
    if (const std::uint64_t next = status.version_known_by_all; next > status.versions.used && !cluster_id().empty()) {
      if (const auto raised = raise_to(next, log, clock, stop); raised) {
        kLog.info("all nodes support newer commands: raised the command version of the cluster",
                  {{"version", next}, {"before", status.versions.used}});
      } else if (!stop.stop_requested()) {
        kLog.warn("cannot raise the command version of the cluster; retrying", {{"reason", raised.error()}});
      }
    }
    interruptible_sleep(kAskAgain, stop);
  }
}

}  // namespace cc::node
