// Creates a running node from the settings, and stops it. Members are created bottom-up and destroyed in reverse
// order; each gets the objects that it uses.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/types.h"
#include "server/node/data_directory.h"
#include "server/node/settings/certificate_warnings.h"
#include "server/node/settings/settings.h"

namespace cc::node {

class Node {
 public:
  // Callbacks of a node, called on its own threads: they must not block, and must not stop the node.
  struct Callbacks {
    // Called once: the node has loaded its data and is ready.
    std::function<void(Revision)> on_ready;
    // The node cannot continue and must be stopped. The message gives the reason and what to do.
    std::function<void(const Error&)> on_fatal_error;
    // The state is corrupt, or differs from that of the majority: the node must be stopped at once, and must not use
    // this state again. May be called repeatedly, also while the node starts or stops.
    std::function<void(const std::string& reason)> on_corrupt_state = [](const std::string&) {};
    // Called at most once, if backup.restore_from is set, no node has data, and this node was chosen to restore. See
    // backup/bootstrap_restore.h.
    std::function<void()> on_bootstrap_restore_needed = [] {};
    // If this returns a reason when the node starts, the node forms no cluster, but still joins one. Until then, it
    // tells clients the current reason. See backup/new_cluster_guard.h.
    std::function<std::optional<LocalizedMessage>()> get_new_cluster_obstacle = [] {
      return std::optional<LocalizedMessage>();
    };
  };

  // Opens the state and the log, and starts listening. The node becomes ready once its state belongs to a cluster:
  // immediately after a restart, even if no peer is reachable, and on the first start once the leader has created the
  // cluster.
  //
  // `settings` must have passed through generate_missing_secrets(). A stop request aborts copying the state with
  // unavailable. See consensus::Options for `fetch_state_from_peers`.
  static Result<std::unique_ptr<Node>> start(Settings settings, DataDirectory data_dir, const Clock& clock,
                                             Callbacks callbacks, const std::stop_token& stop = {},
                                             bool fetch_state_from_peers = false);
  ~Node();  // calls stop()

  std::uint16_t nacos_port() const;  // port for the gRPC clients of Nacos; 0 if they are not served
  std::uint16_t port() const;
  std::uint16_t metrics_port() const;  // 0 if monitoring is disabled

  // Returns the ID of the cluster that the node serves or is about to serve. If it is empty, not_ready_reason()
  // explains why.
  std::string cluster_id() const;
  std::string not_ready_reason() const;
  // Returns an empty ID if there is no leader.
  NodeId leader() const;
  // Returns why this node cannot keep up with its work, in English, or "" if it is healthy.
  std::string unhealthy_reason() const;

  Result<> reload_tls();
  std::vector<ConfiguredCertificate> certificates() const;  // those in use; first that of server.tls
  // Call it before stop() if clients or other nodes could notice the stop. A leader transfers its leadership, with a
  // time limit. `on_done` runs once, on any thread.
  void transfer_leadership(std::move_only_function<void()> on_done);
  // From now on /readyz reports that the node is not ready, while all requests are still served. Returns how long to
  // wait before stop() so that load balancers notice: settings.server.drain; 0 if there are no other nodes.
  std::chrono::milliseconds start_drain();
  // Stops accepting connections, ends all watches, lets requests finish for up to server.stop_timeout, and closes the
  // log.
  void stop();

 private:
  struct Impl;
  explicit Node(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::node
