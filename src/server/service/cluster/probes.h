// Probes test a cluster without changing its data. A probe is a log entry that contains only an ID. It follows the path
// of a publish: to the leader, to the disks of a majority, through the state machine, to every I/O thread. It consumes
// no revision and is not audited.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "model/projection_status.h"
#include "model/types.h"

namespace cc::service {

struct RequestContext;
struct ServiceContext;

// The latest probes that one I/O thread has received, and the requests that wait for one. Not thread-safe.
class RecentProbeTracker {
 public:
  void add(std::span<const std::string> probe_ids);  // wakes the waiting requests
  bool contains(std::string_view id) const;
  // Calls `on_probe` once, at the next add() or wake_all_waiters(), if it still exists then.
  void add_waiter(std::weak_ptr<std::function<void()>> on_probe);
  void wake_all_waiters();

 private:
  std::deque<std::string> ids_;
  std::vector<std::weak_ptr<std::function<void()>>> waiters_;
};

// Fails with unauthenticated unless `signature` was created by identity::sign_proxy_probe() for `id`.
Result<> authorize_propagation_probe(const ServiceContext& services, std::string_view id, std::string_view signature);

// Waits until the probe is committed and all I/O threads of this node have it. Call authorize_propagation_probe()
// first.
Task<Result<>> write_propagation_probe(ServiceContext& services, const RequestContext& ctx, std::string id);

struct PropagationProbeResult {
  bool found = false;
  bool arrived_while_waiting = false;
  Revision revision = 0;
  std::optional<ProjectionStatus> archive_status{}, edge_copy_status{};  // absent if the node has none
};
// Waits for the probe until `deadline`, or until the node stops. Call authorize_propagation_probe() first.
Task<PropagationProbeResult> await_propagation_probe(ServiceContext& services, std::string id, SteadyTime deadline);

}  // namespace cc::service
