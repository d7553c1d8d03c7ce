#include "cli/servers/deploy/monitoring_client.h"

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "cli/i18n.h"
#include "cli/servers/deploy/topology_file.h"
#include "operations/deploy/files/monitoring_tls.h"

namespace cc::cli {

Result<MonitoringEndpoint> resolve_monitoring_endpoint(const std::string& topology_file,
                                                       const deploy::Topology& topology, const std::string& host,
                                                       deploy::Port port) {
  MonitoringEndpoint server{.url = deploy::monitoring_url(topology, host, port)};
  if (!topology.security.tls.enabled) return server;
  const Path directory = Path(topology_file).parent_path();
  TRY(const deploy::Secrets secrets, load_or_create_secrets(directory, topology));
  server.password = secrets.monitoring_password;
  server.ca_file = (directory / topology.security.secrets_dir / "tls/ca.pem").string();
  return server;
}

Result<MonitoringClient> MonitoringClient::make(const Session& session, const MonitoringEndpoint& server) {
  const std::string& ca_file =
      session.tls_file_options.ca_file.empty() ? server.ca_file : session.tls_file_options.ca_file;
  TRY(auto client, http::Client::create({.url = server.url, .ca_file = ca_file, .timeout = std::chrono::seconds(10)}));
  return MonitoringClient(std::move(client), server);
}

MonitoringClient::MonitoringClient(http::Client client, const MonitoringEndpoint& server)
    : client_(std::move(client)), url_(server.url) {
  if (!server.password.empty())
    authorization_ = "Basic " + to_base64(fmt::format("{}:{}", deploy::kMonitoringUser, server.password));
}

Result<std::string> MonitoringClient::get(const std::string& target) {
  return send({.target = target});
}

Result<std::string> MonitoringClient::post(const std::string& target, std::string json) {
  return send(
      {.method = "POST", .target = target, .headers = {{"Content-Type", "application/json"}}, .body = std::move(json)});
}

Result<std::string> MonitoringClient::send(http::ClientRequest request) {
  if (!authorization_.empty()) request.headers.emplace_back("Authorization", authorization_);
  TRY(auto response, client_.send(request));
  if (response.status == 200) return std::move(response.body);
  return fail(Code::unavailable,
              tr("{}{} returned status {}: {}", url_, request.target.substr(0, request.target.find('?')),
                 response.status, response.body.substr(0, 300)));
}

}  // namespace cc::cli
