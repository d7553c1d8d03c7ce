// Probes test a cluster without changing its data. A probe is an entry of the log that contains only an id. It takes
// the way of a publish: to the leader, to the disks of a majority, through the state machine, to every I/O thread. It
// uses no revision and makes no audit record.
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

struct Call;
struct Context;

// The latest probes that one I/O thread has received, and the requests that wait for one.
class RecentProbes {
 public:
  void add(std::span<const std::string> ids);  // wakes the waiting requests
  bool contains(std::string_view id) const;
  // Calls `wake` once, at the next add() or wake_all(), if it still exists then.
  void wait(std::weak_ptr<std::function<void()>> wake);
  void wake_all();

 private:
  std::deque<std::string> ids_;
  std::vector<std::weak_ptr<std::function<void()>>> waiting_;
};

// unauthenticated unless `signature` is identity::probe_signature() of the id.
Result<> authorize_probe(const Context& context, std::string_view id, std::string_view signature);

// Returns when the probe is committed, and all I/O threads of this node have it. requires: authorize_probe().
Task<Result<>> write_probe(Context& context, const Call& call, std::string id);

struct ProbeReading {
  bool found = false;
  bool woken = false;  // the probe arrived while the request waited
  Revision revision = 0;
  std::optional<ProjectionStatus> archive{}, edge{};  // absent if the node has none
};
// Waits for the probe until `until`, or until the node stops. requires: authorize_probe().
Task<ProbeReading> read_probe(Context& context, std::string id, Mono until);

}  // namespace cc::service
