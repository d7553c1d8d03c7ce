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

void RecentProbes::add(std::span<const std::string> ids) {
  constexpr std::size_t kMaxProbes = 256;
  for (const std::string& id : ids) {
    if (ids_.size() == kMaxProbes) ids_.pop_front();
    ids_.push_back(id);
  }
  wake_all();
}

bool RecentProbes::contains(std::string_view id) const {
  return std::ranges::find(ids_, id) != ids_.end();
}

void RecentProbes::wait(std::weak_ptr<std::function<void()>> wake) {
  std::erase_if(waiting_, [](const auto& each) { return each.expired(); });
  waiting_.push_back(std::move(wake));
}

void RecentProbes::wake_all() {
  for (const auto& each : std::exchange(waiting_, {}))
    if (const auto wake = each.lock()) (*wake)();
}

Result<> authorize_probe(const Context& context, std::string_view id, std::string_view signature) {
  const auto has_signed = [&](const std::string& key) {
    return is_signed_by(key, identity::signed_text_of_probe(id), signature);
  };
  // The machine of an observer has only raft.secret.
  if (std::ranges::any_of(context.directory->policy().token_keys, has_signed) ||
      std::ranges::any_of(context.node_keys, has_signed))
    return {};
  return fail(errors::ProbeNotSigned{});
}

Task<Result<>> write_probe(Context& context, const Call& call, std::string id) {
  if (context.probes.contains(id)) co_return Result<>();  // a repeated request does not fill the log
  log::Command command;
  command.mutable_write_probe()->set_id(std::move(id));
  CO_TRYV(co_await propose(context, call, std::move(command)));
  co_return Result<>();
}

Task<ProbeReading> read_probe(Context& context, std::string id, Mono until) {
  const bool was_there = context.probes.contains(id);
  WatchTimer timer(context.io.get_executor());
  const auto wake = std::make_shared<std::function<void()>>([&timer] { timer.cancel(); });
  bool in_time = true;
  while (in_time && !context.probes.contains(id) && !context.stopping && context.clock.now() < until) {
    context.probes.wait(wake);
    timer.expires_after(until - context.clock.now());
    const auto [cancelled] = co_await timer.async_wait(asio::as_tuple(asio::deferred));
    in_time = cancelled.failed();
  }
  const bool found = context.probes.contains(id);
  ProbeReading reading{.found = found, .woken = found && in_time && !was_there, .revision = context.view.revision()};
  if (context.archive != nullptr) reading.archive = context.archive->status(reading.revision);
  if (context.edge != nullptr) reading.edge = context.edge->status();
  co_return reading;
}

}  // namespace cc::service
