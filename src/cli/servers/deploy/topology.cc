#include "operations/deploy/topology/topology.h"

#include <algorithm>
#include <iterator>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/file.h"
#include "base/text/table.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/load_balancer.h"
#include "operations/deploy/files/rendered_files.h"
#include "operations/deploy/files/secrets.h"
#include "operations/deploy/topology/ports.h"
#include "operations/deploy/topology/sites.h"
#include "operations/deploy/topology/topology_templates.h"

namespace cc::cli {
namespace {

struct TopologyOptions {
  std::string file = "topology.yaml", template_name = "full", directory;
};

// One line for each component: its name, hosts and ports.
struct ComponentRow {
  std::string component;
  std::vector<std::string> hosts;
  std::vector<deploy::Port> ports;
};

std::vector<ComponentRow> component_rows(const deploy::Topology& topology) {
  std::vector<ComponentRow> rows;
  const std::string site = topology.app.site.empty() ? "" : "sites." + topology.app.site + ".";
  if (const auto& balancer = topology.load_balancer) {
    std::vector<deploy::Port> ports{balancer->port, balancer->stats_port};
    if (topology.security.tls.enabled) ports.insert(ports.begin(), balancer->tls_port);
    for (const deploy::FrontendPort& entry : deploy::frontend_ports(topology))
      ports.push_back(entry.port);
    rows.push_back({site + "load_balancer", balancer->hosts, std::move(ports)});
  }
  const deploy::AppSpec& app = topology.app;
  rows.push_back({site.empty() ? "app" : site + "observers", app.hosts, {app.port, app.raft_port, app.metrics_port}});
  for (const deploy::ProtocolPort& entry : deploy::protocol_ports(app))
    rows.back().ports.push_back(entry.port);
  if (const auto& database = topology.database)
    rows.push_back({"database", database_hosts(*database), {database->port}});
  if (const auto& cache = topology.cache) {
    rows.push_back({"cache", cache_hosts(*cache), {cache->port}});
    if (!cache->sentinels.empty()) rows.push_back({"sentinel", cache->sentinels, {cache->sentinel_port}});
  }
  auto settings = deploy::configured_node_settings(app, app.hosts.front());
  if (deploy::has_external_database(topology))
    rows.push_back({site + "external.database", {settings["database.host"]}, {}});
  if (deploy::has_external_cache(topology)) {
    const bool sentinels = !settings["cache.sentinels"].empty();
    rows.push_back({site + "external.cache", {settings[sentinels ? "cache.sentinels" : "cache.host"]}, {}});
  }
  if (const auto& prometheus = topology.prometheus)
    rows.push_back({"prometheus", {prometheus->host}, {prometheus->port}});
  if (const auto& alertmanager = topology.alertmanager)
    rows.push_back({"alertmanager", {alertmanager->host}, {alertmanager->port}});
  if (const auto& grafana = topology.grafana) rows.push_back({"grafana", {grafana->host}, {grafana->port}});
  return rows;
}

Result<> init_topology(Session& session, const TopologyOptions& options) {
  TRY(const std::string_view text, deploy::get_topology_template(options.template_name));
  if (options.file == "-") return write_stdout(std::string(text));
  std::error_code error;
  if (std::filesystem::exists(options.file, error)) {
    return fail(Code::already_exists,
                tr("{} already exists: specify another file with -t, or - to print", options.file));
  }
  TRYV(write_file(options.file, text));
  return session.print(
      {{"file", options.file}, {"template", options.template_name}},
      tr("wrote {0}; add your hosts, then run: config-center deploy topology check -t {0}\n", options.file));
}

Result<> check_topology(Session& session, const TopologyOptions& options) {
  TRY(const deploy::Topology topology, read_topology_file(options.file));
  const std::vector<deploy::Topology> sites = deploy::split_topology_by_site(topology);
  std::vector<ComponentRow> rows;
  for (const deploy::Topology& site : sites)
    std::ranges::move(component_rows(site), std::back_inserter(rows));
  boost::json::array components;
  for (const ComponentRow& row : rows) {
    components.push_back({{"component", row.component},
                          {"hosts", boost::json::array(row.hosts.begin(), row.hosts.end())},
                          {"ports", boost::json::array(row.ports.begin(), row.ports.end())}});
  }
  boost::json::array notes;
  // Not an error: a topology is also checked where its secrets are not available, such as in CI.
  if (const auto files = load_local_files(Path(options.file).parent_path(), topology); !files)
    notes.push_back(boost::json::string(localize_error(files.error())));
  for (const deploy::Site& site : topology.sites) {
    if (site.observers.size() > 1) continue;
    notes.push_back(boost::json::string(
        tr("the site {} serves nothing while its only observer restarts: add a second one", site.name)));
  }
  if (std::ranges::any_of(sites, [](const auto& site) { return site.load_balancer && !uses_proxy_protocol(site); })) {
    notes.push_back(boost::json::string(
        tr("the nodes will see all clients with the address of a load balancer: specify the load balancers by "
           "IP address, or add their addresses to server.trusted_proxies in components.app.settings")));
  }
  return session.print(
      {{"name", topology.name}, {"hosts", topology.hosts.size()}, {"components", components}, {"warnings", notes}},
      [&] {
        TextTable table(translate_table_headers({"COMPONENT", "HOSTS", "PORTS"}));
        for (const ComponentRow& row : rows) {
          table.add_row({row.component, format_list(row.hosts), format_list(row.ports)});
        }
        std::string text =
            tr_plural(topology.hosts.size(), "{}: {} is valid, {} host\n\n", "{}: {} is valid, {} hosts\n\n",
                      options.file, topology.name, topology.hosts.size()) +
            table.render();
        for (const auto& note : notes)
          text += tr("\nwarning: {}\n", note.as_string().c_str());
        return text;
      });
}

// Only this user can read the files, because they may contain secrets.
Result<> render_topology(Session& session, const TopologyOptions& options) {
  TRY(const deploy::Topology topology, read_topology_file(options.file));
  TRY(const deploy::Secrets secrets, load_or_create_secrets(Path(options.file).parent_path(), topology));
  boost::json::array output;
  TextTable table(translate_table_headers({"HOST", "FILE", "MODE", "OWNER"}));
  for (const deploy::Host& host : topology.hosts) {
    for (const deploy::RenderedFile& file : deploy::render_host_files(topology, secrets, host)) {
      const Path path = Path(options.directory) / host.name / file.path.substr(1);
      const std::string mode = fmt::format("{:04o}", file.mode);
      TRYV(make_directories(path.parent_path(), 0700));
      TRYV(write_file(path, file.content, file.mode & 0700));
      output.push_back({{"host", host.name}, {"file", file.path}, {"mode", mode}, {"owner", file.owner}});
      table.add_row({host.name, file.path, mode, file.owner});
    }
  }
  return session.print({{"directory", options.directory}, {"files", output}}, [&] {
    return table.render() + "\n" +
           tr_plural(output.size(), "wrote {} file under {}\n", "wrote {} files under {}\n", output.size(),
                     options.directory);
  });
}

CLI::App* add_topology_subcommand(CLI::App& group, const std::string& name, const std::string& description,
                                  TopologyOptions& options) {
  CLI::App* command = add_command(group, name, description);
  add_topology_option(*command, options.file);
  return command;
}

}  // namespace

void add_topology_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<TopologyOptions>();
  CLI::App* group = add_command_group(parent, "topology", "Create and check the file that describes an installation");
  group->footer(
      format_examples({"config-center deploy topology init --template three", "config-center deploy topology check"}));

  CLI::App* command = add_topology_subcommand(*group, "init", "Create a topology from an example", *options);
  command->add_option("--template", options->template_name, "Template to start from")
      ->check(one_of({"single", "three", "full", "sites"}))
      ->capture_default_str()
      ->type_name("NAME");
  command->footer(
      format_examples({"config-center deploy topology init", "config-center deploy topology init --template three",
                       "config-center deploy topology init --template single -t -"}));
  set_handler(*command, session, [&session, options] { return init_topology(session, *options); });

  command = add_topology_subcommand(*group, "check",
                                    "Validate a topology, and show which components run on which hosts", *options);
  command->footer(format_examples(
      {"config-center deploy topology check", "config-center deploy topology check -t prod.yaml -o json"}));
  set_handler(*command, session, [&session, options] { return check_topology(session, *options); });

  command = add_topology_subcommand(
      *group, "render", "Write each host's files to a local directory, including alert rules and dashboards", *options);
  command->add_option("directory", options->directory, "Output directory")->required()->type_name("DIR");
  command->footer(format_examples({"config-center deploy topology render ./rendered",
                                   "config-center deploy topology render ./rendered -t prod.yaml"}));
  set_handler(*command, session, [&session, options] { return render_topology(session, *options); });
}

}  // namespace cc::cli
