#include "contract/cluster/health.h"

#include <cstdlib>
#include <optional>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/session.h"
#include "net/http/client/url.h"
#include "server/node/control_socket.h"
#include "server/node/settings/settings.h"

namespace cc::cli {
namespace {

struct Asked {
  bool ready = false, for_writes = false;
  http::ClientRequest request() const {
    if (for_writes) return client::request_of(contract::kIsReady, {"writes"});
    return ready ? client::request_of(contract::kIsReady, {}) : client::request_of(contract::kIsAlive, {});
  }
  node::HealthQuestion question() const {
    using enum node::HealthQuestion;
    return for_writes ? takes_changes : ready ? serves_reads : alive;
  }
};

// The data folder of the node that is to be asked, if its settings are in the environment, as in its container, and it
// uses TLS. Its certificate may not name this machine, and it may demand one from clients.
std::optional<Path> folder_of_local_tls_node(const Session& session) {
  if (!session.server_option.empty()) return std::nullopt;
  const auto settings = node::load_settings({});
  if (!settings || settings->server.tls_certificate_file.empty()) return std::nullopt;
  if (const char* named = std::getenv("CONFIG_CENTER_SERVER"); named != nullptr && *named != '\0') {
    const auto url = http::parse_server_url(named);
    const bool is_local = url && (url->host == "127.0.0.1" || url->host == "::1" || url->host == "localhost");
    if (!is_local || url->port != std::to_string(settings->server.port)) return std::nullopt;
  }
  std::error_code unreadable;
  if (!std::filesystem::exists(settings->state_file(), unreadable)) return std::nullopt;
  return settings->data_dir;
}

Result<int> report_health(Session& session, bool well, const std::string& said) {
  TRYV(session.print({{"healthy", well}, {"message", said}}, [&] { return said + "\n"; }));
  return well ? 0 : 1;
}

// Requires no login, for Docker's HEALTHCHECK, load balancers and scripts.
Result<int> health(Session& session, const Asked& asked) {
  if (const auto folder = folder_of_local_tls_node(session)) {
    const Result<> well = node::check_running_node(*folder, asked.question());
    return report_health(session, well.has_value(), well ? "ok" : well.error().message);
  }
  TRY(const http::ClientResponse answer, session.send_as("", asked.request()));
  if (answer.status != 200 && answer.status != 503) return fail(session.error_of_answer(answer));
  return report_health(session, answer.status == 200, std::string(trim(answer.body)));
}

}  // namespace

void add_health(CLI::App& group, Session& session) {
  CLI::App* command = add_command(group, "health", "Check whether a server is alive or ready; no login required");
  auto asked = std::make_shared<Asked>();
  command->add_flag("--ready", asked->ready, "Check whether it is serving reads; fails during startup and shutdown");
  command->add_flag("--for-writes", asked->for_writes, "Also check whether it accepts changes");
  command->footer(
      examples({"config-center node health", "config-center node health --ready --server http://10.0.0.2:8848",
                "config-center node health --for-writes -o json"}));
  on_run(*command, session, std::function<Result<int>()>([&session, asked] { return health(session, *asked); }));
}

}  // namespace cc::cli
