#include "server/service/cluster/probes.h"

#include <algorithm>
#include <utility>

#include "base/crypto/signature.h"
#include "server/archive/archive.h"
#include "server/identity/probe_signature.h"
#include "server/redis/edge_copy.h"
#include "server/service/cluster/errors.h"
#include "server/service/context.h"
#include "server/service/propose.h"
#include "server/service/watch.h"
#include "store/proto/command.pb.h"

namespace cc::service {

void RecentProbeTracker::add(std::span<const std::string> probe_ids) {
  constexpr std::size_t kMaxProbes = 256;
  for (const std::string& id : probe_ids) {
    if (ids_.size() == kMaxProbes) ids_.pop_front();
    ids_.push_back(id);
  }
  wake_all_waiters();
}

bool RecentProbeTracker::contains(std::string_view id) const {
  return std::ranges::find(ids_, id) != ids_.end();
}

void RecentProbeTracker::add_waiter(std::weak_ptr<std::function<void()>> on_probe) {
  std::erase_if(waiters_, [](const auto& waiter) { return waiter.expired(); });
  waiters_.push_back(std::move(on_probe));
}

void RecentProbeTracker::wake_all_waiters() {
  for (const auto& waiter : std::exchange(waiters_, {}))
    if (const auto wake = waiter.lock()) (*wake)();
}

Result<> authorize_propagation_probe(const ServiceContext& services, std::string_view id, std::string_view signature) {
  const auto has_signed = [&](const std::string& key) {
    return verify_signature(key, identity::proxy_probe_signing_input(id), signature);
  };
  // The machine of an observer has only raft.secret.
  if (std::ranges::any_of(services.user_directory->auth_policy().token_public_keys, has_signed) ||
      std::ranges::any_of(services.node_public_keys, has_signed))
    return {};
  return fail(errors::ProbeNotSigned{});
}

Task<Result<>> write_propagation_probe(ServiceContext& services, const RequestContext& ctx, std::string id) {
  if (services.recent_probes.contains(id)) co_return Result<>();  // a repeated request does not fill the log
  log::Command command;
  command.mutable_write_probe()->set_id(std::move(id));
  CO_TRYV(co_await propose(services, ctx, std::move(command)));
  co_return Result<>();
}

Task<PropagationProbeResult> await_propagation_probe(ServiceContext& services, std::string id, SteadyTime deadline) {
  const bool was_present = services.recent_probes.contains(id);
  WatchTimer timer(services.io.get_executor());
  const auto wake = std::make_shared<std::function<void()>>([&timer] { timer.cancel(); });
  bool in_time = true;
  while (in_time && !services.recent_probes.contains(id) && !services.stopping && services.clock.now() < deadline) {
    services.recent_probes.add_waiter(wake);
    timer.expires_after(deadline - services.clock.now());
    const auto [cancelled] = co_await timer.async_wait(asio::as_tuple(asio::deferred));
    in_time = cancelled.failed();
  }
  const bool found = services.recent_probes.contains(id);
  PropagationProbeResult result{
      .found = found, .arrived_while_waiting = found && in_time && !was_present, .revision = services.view.revision()};
  if (services.archive != nullptr) result.archive_status = services.archive->status(result.revision);
  if (services.edge_copy != nullptr) result.edge_copy_status = services.edge_copy->status();
  co_return result;
}

}  // namespace cc::service
