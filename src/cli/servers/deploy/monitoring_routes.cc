#include <algorithm>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/clock.h"
#include "base/system/file.h"
#include "cli/commands.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "cli/translated.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/hosts/alert_delivery.h"
#include "operations/deploy/hosts/monitoring_check.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto kAmtoolTimeout = 30s;  // for amtool

struct Routing {
  std::string file = "topology.yaml", settings;
  std::vector<std::string> labels;
};

Result<std::string> settings_of(const deploy::Topology& topology, const std::string& file) {
  if (!topology.alertmanager) return wrong_usage(translated("{} has no Alertmanager", file));
  return deploy::alertmanager_files(topology, topology.host(topology.alertmanager->host)).front().content;
}

Result<> routes(Session& session, Routing options) {
  std::string settings;
  if (options.settings.empty()) {
    TRY(const deploy::Topology topology, read_topology_file(options.file));
    TRY(settings, settings_of(topology, options.file));
    // Prometheus adds this label to every alert.
    const auto is_installation = [](const std::string& label) { return label.starts_with("installation="); };
    if (std::ranges::none_of(options.labels, is_installation))
      options.labels.push_back("installation=" + topology.name);
  } else {
    TRY(settings, read_file(options.settings));
  }
  TRY(const TempDirectory work, TempDirectory::make());
  const Path path = work.path() / "alertmanager.yml";
  TRYV(write_file(path, settings));
  const SystemClock clock;
  TRY(const std::vector<std::string> receivers,
      deploy::receivers_of(path, options.labels, {clock, clock.now() + kAmtoolTimeout}));
  boost::json::array output;
  Table table(columns({"RECEIVER", "NOTIFIED VIA"}));
  for (const std::string& receiver : receivers) {
    TRY(const auto ways, deploy::receiver_types(settings, receiver));
    std::vector<std::string> names;
    names.reserve(ways.size());
    for (const auto& [way, count] : ways)
      names.push_back(way);
    boost::json::array by(names.begin(), names.end());
    output.push_back({{"receiver", receiver}, {"by", std::move(by)}});
    table.add(
        {receiver, names.empty() ? translated("none: alerts appear only in the Alertmanager UI") : list_text(names)});
  }
  return session.print(
      {{"labels", boost::json::array(options.labels.begin(), options.labels.end())}, {"receivers", std::move(output)}},
      [&] { return table.to_text(); });
}

}  // namespace

void add_monitoring_routes(CLI::App& group, Session& session) {
  auto options = std::make_shared<Routing>();
  CLI::App* command = add_command(group, "routes", "Show which receivers get an alert with these labels");
  command->add_option("labels", options->labels, "NAME=VALUE; the installation's label is added automatically")
      ->type_name("LABEL");
  add_topology_option(*command, options->file);
  command->add_option("--settings", options->settings, "An alertmanager.yml, instead of the topology's")
      ->type_name("FILE");
  command->footer(examples(
      {"config-center deploy monitoring routes severity=critical job=postgres",
       "config-center deploy monitoring routes alertname=ConfigCenterNodeDown host=app1 -t prod.yaml",
       "config-center deploy monitoring routes severity=warning --settings /etc/prometheus/alertmanager.yml"}));
  on_run(*command, session, [&session, options] { return routes(session, *options); });
}

}  // namespace cc::cli
