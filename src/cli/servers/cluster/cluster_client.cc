#include "cli/servers/cluster/cluster_client.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <netdb.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/servers/cluster/errors.h"
#include "net/http/client/url.h"
#include "server/identity/token.h"

namespace cc::cli {
namespace {

constexpr std::chrono::milliseconds kClusterRetryInterval{200};
constexpr std::chrono::minutes kSignedTokenLifetime{10};  // the clocks may differ

Result<std::string> load_jwt_secret(const NodeSettingsOptions& options) {
  TRY(node::Settings settings, load_node_settings(options));
  if (settings.security.jwt_secret.empty() && !settings.raft.secret.empty())
    TRYV(node::generate_missing_secrets(settings));
  if (settings.security.jwt_secret.empty())
    return usage_error(tr("security.jwt_secret is not set: specify a node's settings file with --config"));
  return settings.security.jwt_secret;
}

// Returns false if DNS does not respond, since the result is then unknown.
bool is_unknown_host(const std::string& url) {
  const auto server = http::parse_server_url(url);
  if (!server) return false;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(server->host.c_str(), nullptr, nullptr, &found);
  if (error == 0) ::freeaddrinfo(found);
  return error == EAI_NONAME;
}

std::string issue_cluster_token(const std::string& secret) {
  const Timestamp now = SystemClock().wall_time();
  return identity::issue_token({.user = std::string(identity::kClusterSecretTokenSubject),
                                .token_id = random_id(),
                                .issued_at = now,
                                .expires_at = now + kSignedTokenLifetime},
                               secret);
}

}  // namespace

void add_cluster_client_options(CLI::App& command, ClusterClientOptions& options) {
  command.add_option("--wait", options.wait_timeout, "How long to wait for a leader and for the nodes")
      ->capture_default_str()
      ->type_name("DURATION");
  command.add_flag("--if-exists", options.allow_missing_cluster,
                   "Succeed if the server's hostname does not resolve yet");
  command.add_flag("--as-cluster", options.use_cluster_secret,
                   "Use security.jwt_secret from a node's settings instead of logging in");
  command.add_option("--config", options.node.config_path, "The node's settings file (YAML; or CONFIG_PATH)")
      ->type_name("FILE");
}

Result<ClusterClient> ClusterClient::make(Session& session, const ClusterClientOptions& options) {
  TRY(const auto timeout, or_usage_error(parse_duration(options.wait_timeout)));
  ClusterClient cluster(session, std::chrono::steady_clock::now() + timeout);
  TRY(cluster.urls_, session.server_urls());
  cluster.is_cluster_missing_ = options.allow_missing_cluster && std::ranges::all_of(cluster.urls_, is_unknown_host);
  if (options.use_cluster_secret && !cluster.is_cluster_missing_) {  // the secret can be missing, too
    TRY(cluster.cluster_secret_, load_jwt_secret(options.node));
  }
  return cluster;
}

Result<http::ClientResponse> ClusterClient::send(const http::ClientRequest& request) {
  session_.server_option = urls_[failure_count_ % urls_.size()];
  TRY(const std::string bearer,
      cluster_secret_.empty() ? session_.token() : Result<std::string>(issue_cluster_token(cluster_secret_)));
  auto response = session_.send_with_token(bearer, request);
  if (response && response->status >= 400) response = fail(session_.to_error(*response));
  if (!response) ++failure_count_;
  return response;
}

Result<> ClusterClient::wait_before_retry(Error error) const {
  const bool is_transient =
      error.code == Code::unavailable || error.code == Code::timeout || error.code == Code::exhausted;
  if (!is_transient || std::chrono::steady_clock::now() >= deadline_) return fail(std::move(error));
  std::this_thread::sleep_for(kClusterRetryInterval);
  return {};
}

Result<api_client::ParsedResponse<contract::NodeStatus>> parse_node_status(const http::ClientResponse& response) {
  // The version comes first, because the rest may have other names in another major version.
  boost::system::error_code error;
  const boost::json::value body = boost::json::parse(response.body, error);
  const boost::json::value* const version = body.find_pointer("/version", error);
  if (version != nullptr && version->is_string()) {
    const std::string running(version->get_string());
    if (split(running, '.').front() != split(CC_VERSION, '.').front())
      return fail(errors::ClusterMajorVersionDiffers{.running = running, .version = CC_VERSION});
  }
  return api_client::parse_response(contract::kReadNodeStatus, response);
}

Result<> print_no_cluster_notice(Session& session) {
  return session.print({{"exists", false}}, tr("the server's hostname does not resolve; nothing to do\n"));
}

}  // namespace cc::cli
