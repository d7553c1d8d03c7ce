// Access to a cluster whose nodes come and go, for commands that run before and after nodes are started or stopped.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/clock.h"
#include "cli/servers/node/node_settings.h"
#include "cli/session.h"
#include "contract/cluster/nodes.h"

namespace cc::cli {

struct ClusterClientOptions {
  std::string wait_timeout;
  NodeSettingsOptions node{};
  bool use_cluster_secret = false, allow_missing_cluster = false;
};
// Adds --wait, --if-exists, --as-cluster and --config. `options` must outlive the command.
void add_cluster_client_options(CLI::App& command, ClusterClientOptions& options);

class ClusterClient {
 public:
  // The --wait timeout starts now. `session` must outlive the client.
  static Result<ClusterClient> make(Session& session, const ClusterClientOptions& options);

  // Whether --if-exists was given, and no server's hostname resolves.
  bool is_cluster_missing() const { return is_cluster_missing_; }

  // Sends the request on a new connection, so that it can reach another node behind a load balancer. A status of 400 or
  // more is an error. After an error, the next request goes to the next server.
  Result<http::ClientResponse> send(const http::ClientRequest& request);

  // Pauses before the next attempt. Returns the error if another attempt cannot help, or the deadline has passed.
  Result<> wait_before_retry(Error error) const;

 private:
  ClusterClient(Session& session, SteadyTime deadline) : session_(session), deadline_(deadline) {}

  Session& session_;
  SteadyTime deadline_;
  std::vector<std::string> urls_;
  bool is_cluster_missing_ = false;
  std::size_t failure_count_ = 0;
  std::string cluster_secret_;  // empty: the login is used
};

// Prints the result of a command whose cluster is absent.
Result<> print_no_cluster_notice(Session& session);

// Returns conflict if the cluster runs another major version than this program. The chart runs its Jobs from the new
// image before it replaces a pod, so this stops a rolling upgrade that could not finish.
Result<api_client::ParsedResponse<contract::NodeStatus>> parse_node_status(const http::ClientResponse& response);

}  // namespace cc::cli
