#include "cli/servers/deploy/monitoring_client.h"

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/translated.h"
#include "operations/deploy/files/monitoring_tls.h"

namespace cc::cli {

Result<MonitoringServer> monitoring_server(const std::string& file, const deploy::Topology& topology,
                                           const std::string& host, deploy::Port port) {
  MonitoringServer server{.url = deploy::monitoring_url(topology, host, port)};
  if (!topology.security.tls.enabled) return server;
  TRY(const deploy::Secrets secrets, keep_secrets_of(Path(file).parent_path(), topology));
  server.password = secrets.monitoring;
  server.ca_file = (secrets_folder(file, topology) / "tls/ca.pem").string();
  return server;
}

Result<MonitoringClient> MonitoringClient::of(const Session& session, const MonitoringServer& server) {
  const std::string& ca_file = session.tls_option.ca.empty() ? server.ca_file : session.tls_option.ca;
  TRY(auto client, http::Client::make({.url = server.url, .ca_file = ca_file, .timeout = std::chrono::seconds(10)}));
  return MonitoringClient(std::move(client), server);
}

MonitoringClient::MonitoringClient(http::Client client, const MonitoringServer& server)
    : client_(std::move(client)), url_(server.url) {
  if (!server.password.empty())
    login_ = "Basic " + to_base64(fmt::format("{}:{}", deploy::kMonitoringUser, server.password));
}

Result<std::string> MonitoringClient::get(const std::string& target) {
  return ask({.target = target});
}

Result<std::string> MonitoringClient::post(const std::string& target, std::string json) {
  return ask(
      {.method = "POST", .target = target, .headers = {{"Content-Type", "application/json"}}, .body = std::move(json)});
}

Result<std::string> MonitoringClient::ask(http::ClientRequest request) {
  if (!login_.empty()) request.headers.emplace_back("Authorization", login_);
  TRY(auto answer, client_.send(request));
  if (answer.status == 200) return std::move(answer.body);
  return fail(Code::unavailable,
              translated("{}{} returned status {}: {}", url_, request.target.substr(0, request.target.find('?')),
                         answer.status, answer.body.substr(0, 300)));
}

}  // namespace cc::cli
