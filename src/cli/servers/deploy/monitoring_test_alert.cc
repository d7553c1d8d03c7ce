#include <ranges>
#include <thread>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/async/deadline.h"
#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/deploy/monitoring_client.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "operations/deploy/checks/alert_delivery.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto kAlertPollInterval = 200ms;

struct TestAlertOptions {
  std::string file = "topology.yaml", url, receiver, timeout = "20s";
};

// The address of Alertmanager, and the name of the installation if it is known.
struct AlertmanagerTarget {
  MonitoringEndpoint server;
  std::string installation;
};

Result<AlertmanagerTarget> resolve_alertmanager(const TestAlertOptions& options) {
  if (!options.url.empty()) return AlertmanagerTarget{.server = {.url = options.url}};
  TRY(const deploy::Topology topology, read_topology_file(options.file));
  if (!topology.alertmanager)
    return usage_error(tr("{} has no Alertmanager: specify its address with --alertmanager", options.file));
  TRY(auto server,
      resolve_monitoring_endpoint(options.file, topology, topology.alertmanager->host, topology.alertmanager->port));
  return AlertmanagerTarget{.server = std::move(server), .installation = topology.name};
}

using IntegrationCounts = std::map<std::string, unsigned>;
using NotificationCounts = std::map<std::string, deploy::NotificationCounts>;

Result<NotificationCounts> fetch_notification_counts(MonitoringClient& alertmanager,
                                                     const IntegrationCounts& integrations) {
  TRY(const std::string metrics, alertmanager.get("/metrics"));
  NotificationCounts counts;
  for (const auto& [integration, count] : integrations)
    counts[integration] = deploy::parse_notification_counts(metrics, integration);
  return counts;
}

// Checks that the routes do not send the test alert to other receivers.
Result<> check_alert_routing(MonitoringClient& alertmanager, const deploy::TestAlert& alert) {
  TRY(const std::string response,
      alertmanager.get("/api/v2/alerts?filter=" + percent_encode(fmt::format("test=\"{}\"", alert.id))));
  std::vector<std::string> accepted_by;
  for (const auto& item : boost::json::parse(response).as_array())
    for (const auto& receiver : item.at("receivers").as_array())
      accepted_by.emplace_back(receiver.at("name").as_string());
  if (accepted_by == std::vector{alert.receiver}) return {};
  return fail(Code::conflict,
              tr("the routes of this Alertmanager send the test alert to \"{}\": add a route with the matchers "
                 "alertname=\"{}\" and receiver=\"{}\", as in the output of config-center deploy topology render",
                 format_list(accepted_by), deploy::kTestAlertName, alert.receiver));
}

// Waits until all integrations have delivered the notification.
Result<> wait_for_delivery(MonitoringClient& alertmanager, const IntegrationCounts& integrations,
                           const NotificationCounts& before, const Deadline& deadline) {
  while (true) {
    TRY(NotificationCounts current, fetch_notification_counts(alertmanager, integrations));
    std::vector<std::string> missing, failed;
    for (const auto& [integration, count] : integrations) {
      if (current[integration].sent < before.at(integration).sent + count) missing.push_back(integration);
      if (current[integration].failed > before.at(integration).failed) failed.push_back(integration);
    }
    if (missing.empty()) return {};
    if (deadline.is_expired()) {
      return fail(Code::unavailable,
                  failed.empty()
                      ? tr("no notification has been sent via {} yet: is the alert silenced?", format_list(missing))
                      : tr("sending via {} failed: see Alertmanager's log (journalctl -u prometheus-alertmanager)",
                           format_list(failed)));
    }
    std::this_thread::sleep_for(kAlertPollInterval);
  }
}

Result<> send_test_alert(Session& session, const TestAlertOptions& options) {
  TRY(const auto timeout, or_usage_error(parse_duration(options.timeout)));
  TRY(const AlertmanagerTarget target, resolve_alertmanager(options));
  TRY(MonitoringClient alertmanager, MonitoringClient::make(session, target.server));
  TRY(const std::string status, alertmanager.get("/api/v2/status"));
  TRY(const IntegrationCounts integrations,
      deploy::count_receiver_integrations(boost::json::parse(status).at("config").at("original").as_string(),
                                          options.receiver));
  if (integrations.empty())
    return fail(Code::conflict, tr("the receiver \"{}\" has no integrations", options.receiver));
  TRY(const NotificationCounts before, fetch_notification_counts(alertmanager, integrations));
  const SystemClock clock;
  const deploy::TestAlert alert{.receiver = options.receiver,
                                .installation_name = target.installation,
                                .id = random_id(),
                                .starts_at = clock.wall_time()};
  TRYV(alertmanager.post("/api/v2/alerts", deploy::to_json(alert)));
  TRYV(check_alert_routing(alertmanager, alert));
  TRYV(wait_for_delivery(alertmanager, integrations, before, {clock, clock.now() + timeout}));
  const auto names = std::views::keys(integrations);
  const boost::json::array types(names.begin(), names.end());
  return session.print(
      {{"receiver", options.receiver}, {"alertmanager", target.server.url}, {"by", types}, {"test", alert.id}},
      tr("sent to {} via {}. The alert resolves in a minute; receivers with send_resolved get another notification "
         "then\n",
         options.receiver, format_list(names)));
}

}  // namespace

void add_monitoring_test_alert_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<TestAlertOptions>();
  CLI::App* command = add_command(parent, "test-alert", "Send a test notification through the running Alertmanager");
  command->add_option("receiver", options->receiver, "Receiver to test; others are not notified")
      ->required()
      ->type_name("RECEIVER");
  add_topology_option(*command, options->file);
  command->add_option("--alertmanager", options->url, "Alertmanager address; overrides the topology")->type_name("URL");
  command->add_option("--timeout", options->timeout, "Maximum time to wait")
      ->capture_default_str()
      ->type_name("DURATION");
  command->footer(
      format_examples({"config-center deploy monitoring test-alert operators",
                       "config-center deploy monitoring test-alert on-call -t prod.yaml -o json",
                       "config-center deploy monitoring test-alert chat --alertmanager http://127.0.0.1:9093"}));
  set_handler(*command, session, [&session, options] { return send_test_alert(session, *options); });
}

}  // namespace cc::cli
