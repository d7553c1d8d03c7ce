// A client of the Prometheus or the Alertmanager of an installation, with its TLS and login.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/session.h"
#include "operations/deploy/topology/topology.h"

namespace cc::cli {

struct MonitoringEndpoint {
  std::string url;
  std::string password, ca_file;  // empty: no login
};
// The server at this host and port of the topology, which was read from `topology_file`.
Result<MonitoringEndpoint> resolve_monitoring_endpoint(const std::string& topology_file,
                                                       const deploy::Topology& topology, const std::string& host,
                                                       deploy::Port port);

class MonitoringClient {
 public:
  static Result<MonitoringClient> make(const Session& session, const MonitoringEndpoint& server);

  // Both return the body. A status other than 200 is an error.
  Result<std::string> get(const std::string& target);
  Result<std::string> post(const std::string& target, std::string json);

 private:
  MonitoringClient(http::Client client, const MonitoringEndpoint& server);
  Result<std::string> send(http::ClientRequest request);

  http::Client client_;
  std::string url_, authorization_;
};

}  // namespace cc::cli
