#include "contract/cluster/health.h"

#include <optional>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "net/http/client/url.h"
#include "server/node/control_socket.h"
#include "server/node/settings/settings.h"

namespace cc::cli {
namespace {

struct HealthOptions {
  bool ready = false, for_writes = false;
  http::ClientRequest request() const {
    if (for_writes) return api_client::make_request(contract::kReadinessProbe, {"writes"});
    return ready ? api_client::make_request(contract::kReadinessProbe, {})
                 : api_client::make_request(contract::kLivenessProbe, {});
  }
  node::HealthProbe check_kind() const {
    using enum node::HealthProbe;
    return for_writes ? write_readiness : ready ? read_readiness : liveness;
  }
};

// The data directory of the node that is to be asked, if its settings are in the environment, as in its container, and
// it uses TLS. Its certificate may not name this machine, and it may demand one from clients.
std::optional<Path> find_local_tls_data_dir(const Session& session) {
  if (!session.server_option.empty()) return std::nullopt;
  const auto settings = node::load_settings({});
  if (!settings || settings->server.tls_certificate_file.empty()) return std::nullopt;
  if (const std::string env_value = getenv_or_empty("CONFIG_CENTER_SERVER"); !env_value.empty()) {
    const auto url = http::parse_server_url(env_value);
    const bool is_local = url && (url->host == "127.0.0.1" || url->host == "::1" || url->host == "localhost");
    if (!is_local || url->port != std::to_string(settings->server.port)) return std::nullopt;
  }
  std::error_code error;
  if (!std::filesystem::exists(settings->state_file(), error)) return std::nullopt;
  return settings->data_dir;
}

Result<int> report_health(Session& session, bool healthy, const std::string& message) {
  TRYV(session.print({{"healthy", healthy}, {"message", message}}, message + "\n"));
  return healthy ? 0 : 1;
}

// Requires no login, for Docker's HEALTHCHECK, load balancers and scripts.
Result<int> run_health(Session& session, const HealthOptions& options) {
  if (const auto directory = find_local_tls_data_dir(session)) {
    const Result<> healthy = node::check_node_health(*directory, options.check_kind());
    return report_health(session, healthy.has_value(), healthy ? "ok" : healthy.error().message);
  }
  TRY(const http::ClientResponse response, session.send_with_token("", options.request()));
  // A node explains its 503 in plain text, and a proxy with a page.
  const bool is_unready = response.status == 503 && response.header("Content-Type").starts_with("text/plain");
  if (response.status != 200 && !is_unready) return fail(session.to_error(response));
  return report_health(session, response.status == 200, std::string(trim(response.body)));
}

}  // namespace

void add_health_command(CLI::App& parent, Session& session) {
  CLI::App* command = add_command(parent, "health", "Check whether a server is alive or ready; no login required");
  auto options = std::make_shared<HealthOptions>();
  command->add_flag("--ready", options->ready, "Check whether it is serving reads; fails during startup and shutdown");
  command->add_flag("--for-writes", options->for_writes, "Also check whether it accepts changes");
  command->footer(
      format_examples({"config-center node health", "config-center node health --ready --server http://10.0.0.2:8848",
                       "config-center node health --for-writes -o json"}));
  set_handler(*command, session, [&session, options] { return run_health(session, *options); });
}

}  // namespace cc::cli
