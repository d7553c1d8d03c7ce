#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/clock.h"
#include "base/system/file.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "operations/deploy/checks/alert_delivery.h"
#include "operations/deploy/checks/monitoring_check.h"
#include "operations/deploy/files/monitoring.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto kAmtoolTimeout = 30s;  // for amtool

struct AlertRoutesOptions {
  std::string file = "topology.yaml", settings;
  std::vector<std::string> labels;
};

Result<std::string> render_alertmanager_config(const deploy::Topology& topology, const std::string& file) {
  if (!topology.alertmanager) return usage_error(tr("{} has no Alertmanager", file));
  return deploy::render_alertmanager_files(topology, topology.host(topology.alertmanager->host)).front().content;
}

Result<> show_alert_routes(Session& session, AlertRoutesOptions options) {
  std::string settings;
  if (options.settings.empty()) {
    TRY(const deploy::Topology topology, read_topology_file(options.file));
    TRY(settings, render_alertmanager_config(topology, options.file));
    // Prometheus adds this label to every alert.
    const auto is_installation = [](const std::string& label) { return label.starts_with("installation="); };
    if (std::ranges::none_of(options.labels, is_installation))
      options.labels.push_back("installation=" + topology.name);
  } else {
    TRY(settings, read_file(options.settings));
  }
  TRY(const TempDirectory work_dir, TempDirectory::create());
  const Path path = work_dir.path() / "alertmanager.yml";
  TRYV(write_file(path, settings));
  const SystemClock clock;
  TRY(const std::vector<std::string> receivers,
      deploy::resolve_alert_receivers(path, options.labels, {clock, clock.now() + kAmtoolTimeout}));
  boost::json::array output;
  TextTable table(translate_table_headers({"RECEIVER", "NOTIFIED VIA"}));
  for (const std::string& receiver : receivers) {
    TRY(const auto integrations, deploy::count_receiver_integrations(settings, receiver));
    std::vector<std::string> names;
    names.reserve(integrations.size());
    for (const auto& [integration, count] : integrations)
      names.push_back(integration);
    boost::json::array types(names.begin(), names.end());
    output.push_back({{"receiver", receiver}, {"by", std::move(types)}});
    table.add_row(
        {receiver, names.empty() ? tr("none: alerts appear only in the Alertmanager UI") : format_list(names)});
  }
  return session.print(
      {{"labels", boost::json::array(options.labels.begin(), options.labels.end())}, {"receivers", std::move(output)}},
      [&] { return table.render(); });
}

}  // namespace

void add_monitoring_routes_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<AlertRoutesOptions>();
  CLI::App* command = add_command(parent, "routes", "Show which receivers get an alert with these labels");
  command->add_option("labels", options->labels, "NAME=VALUE; the installation's label is added automatically")
      ->type_name("LABEL");
  add_topology_option(*command, options->file);
  command->add_option("--settings", options->settings, "An alertmanager.yml, instead of the topology's")
      ->type_name("FILE");
  command->footer(format_examples(
      {"config-center deploy monitoring routes severity=critical job=postgres",
       "config-center deploy monitoring routes alertname=ConfigCenterNodeDown host=app1 -t prod.yaml",
       "config-center deploy monitoring routes severity=warning --settings /etc/prometheus/alertmanager.yml"}));
  set_handler(*command, session, [&session, options] { return show_alert_routes(session, *options); });
}

}  // namespace cc::cli
