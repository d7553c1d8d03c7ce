// Writes and reads probes (server/service/cluster/probes.h) through one node or load balancer. Needs no user, and
// leaves nothing that users see. Not thread-safe, except interrupt().
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/result.h"
#include "model/types.h"
#include "net/http/client/client.h"

namespace cc::cli {

class ProbeClient {
 public:
  // `jwt_secret`: the setting security.jwt_secret of the voters, or raft.secret.
  static Result<ProbeClient> make(http::ClientOptions options, std::string jwt_secret);

  // Returns when the probe is committed. `probe_id`: a new random_id(). Fails when a publish would fail.
  Result<> write_probe(const std::string& probe_id);

  // The archive or the edge copy, as the node sees it.
  struct ProjectionState {
    Revision revision = 0;
    std::string error;  // empty if the projection is healthy
  };
  struct ReadResult {
    bool found = false;                // a node knows its latest 256 probes since it started
    bool arrived_during_wait = false;  // the probe arrived while the request waited
    std::string client_ip;             // this client's IP address, as the node sees it
    Revision revision = 0;
    std::optional<ProjectionState> archive, edge;
  };
  // Waits at most `timeout` for the probe. Like the read of a config, it needs no leader.
  Result<ReadResult> read_probe(const std::string& probe_id, std::chrono::milliseconds timeout = {});

  void interrupt() { client_.interrupt(); }  // see http::Client

 private:
  ProbeClient(http::Client client, std::string jwt_secret)
      : client_(std::move(client)), jwt_secret_(std::move(jwt_secret)) {}
  Result<http::ClientResponse> send(const http::ClientRequest& request);

  http::Client client_;
  std::string jwt_secret_;
};

}  // namespace cc::cli
