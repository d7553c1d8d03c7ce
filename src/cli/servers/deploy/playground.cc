#include <poll.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "cli/commands.h"
#include "cli/deferred_signals.h"
#include "cli/i18n.h"
#include "cli/option_validators.h"
#include "cli/servers/deploy/playground_site.h"
#include "cli/servers/deploy/status_screen.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "operations/playground/supervisor.h"
#include "operations/playground/workspace.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;
namespace pg = playground;

constexpr auto kSupervisorTick = 100ms;
constexpr unsigned kMaxPlaygroundNodes = 9;

// --- addresses ---

boost::json::array component_addresses(const pg::PlaygroundSpec& site, std::string_view name, unsigned count,
                                       const std::string& scheme = "") {
  boost::json::array out;
  for (unsigned number = 1; number <= count; ++number)
    out.emplace_back(scheme + site.endpoint(pg::indexed_name(name, number)));
  return out;
}

boost::json::object endpoints_to_json(const pg::PlaygroundSpec& site, const pg::Workspace& directory) {
  const auto secret = [&](const char* name) { return (directory.path() / "secrets" / name).string(); };
  boost::json::object out{
      {"nodes",
       component_addresses(site, "node", site.layout.node_count, site.layout.full_stack ? "https://" : "http://")},
      {"administrator", {{"name", "admin"}, {"password_file", secret("admin")}}},
      {"directory", directory.path().string()},
      {"logs", directory.log_dir().string()},
  };
  if (!site.layout.full_stack) return out;
  out["load_balancers"] = component_addresses(site, "haproxy", pg::kBalancerCount, "https://");
  out["ca_file"] = site.ca_file().string();
  out["statistics"] = boost::json::array{"http://" + site.endpoint("haproxy1.statistics") + "/stats",
                                         "http://" + site.endpoint("haproxy2.statistics") + "/stats"};
  out["postgresql"] = {{"servers", component_addresses(site, "postgres", pg::kDatabaseCount)},
                       {"user", pg::kDatabaseRole},
                       {"database", pg::kDatabaseName},
                       {"password_file", secret("database")}};
  out["redis"] = {{"servers", component_addresses(site, "redis", pg::kCacheCount)},
                  {"sentinels", component_addresses(site, "sentinel", pg::kSentinelCount)},
                  {"password_file", secret("cache")}};
  out["prometheus"] = "http://" + site.endpoint("prometheus");
  out["alertmanager"] = "http://" + site.endpoint("alertmanager");
  if (site.programs.contains("grafana-server"))
    out["grafana"] = {
        {"url", "http://" + site.endpoint("grafana")}, {"user", "admin"}, {"password_file", secret("grafana-admin")}};
  boost::json::array missing;
  for (const pg::ExternalProgram& item : site.programs.missing_programs(true))
    missing.push_back({{"program", item.name}, {"package", item.package}});
  out["skipped"] = std::move(missing);
  return out;
}

std::string join_json_strings(const boost::json::value& list) {
  std::string out;
  for (const boost::json::value& item : list.as_array())
    out += (out.empty() ? "" : "  ") + std::string(item.as_string());
  return out;
}

std::string format_endpoints(const boost::json::object& endpoints) {
  std::string text;
  const auto line = [&](std::string_view label, std::string_view value) {
    text += fmt::format("{:<15} {}\n", label, value);
  };
  const auto& entries = endpoints.at(endpoints.contains("load_balancers") ? "load_balancers" : "nodes").as_array();
  line(tr("console"), std::string(entries.at(0).as_string()) + "/console/");
  if (endpoints.contains("load_balancers")) {
    line(tr("load balancers"), join_json_strings(endpoints.at("load_balancers")));
    line(tr("statistics"), join_json_strings(endpoints.at("statistics")));
  }
  line(tr("nodes"), join_json_strings(endpoints.at("nodes")));
  if (endpoints.contains("ca_file"))
    line(tr("trust"), fmt::format("export CONFIG_CENTER_CA_FILE={0}    (curl --cacert {0})",
                                  endpoints.at("ca_file").as_string().c_str()));
  if (endpoints.contains("postgresql")) {
    const auto& database = endpoints.at("postgresql").as_object();
    const auto& cache = endpoints.at("redis").as_object();
    line("PostgreSQL", tr("{}  (user and database {}, password in {})", join_json_strings(database.at("servers")),
                          database.at("user").as_string().c_str(), database.at("password_file").as_string().c_str()));
    line("Redis", tr("{}  (password in {})", join_json_strings(cache.at("servers")),
                     cache.at("password_file").as_string().c_str()));
    line("Sentinels", join_json_strings(cache.at("sentinels")));
    line("Prometheus", endpoints.at("prometheus").as_string());
    line("Alertmanager", endpoints.at("alertmanager").as_string());
    if (endpoints.contains("grafana")) line("Grafana", endpoints.at("grafana").at("url").as_string());
    for (const boost::json::value& item : endpoints.at("skipped").as_array())
      line(tr("left out"),
           tr("{}, package {}", item.at("program").as_string().c_str(), item.at("package").as_string().c_str()));
  }
  line(tr("administrator"),
       tr("admin, password in {}", endpoints.at("administrator").at("password_file").as_string().c_str()));
  line(tr("directory"), endpoints.at("directory").as_string());
  line(tr("logs"), endpoints.at("logs").as_string());
  return text;
}

boost::json::array processes_to_json(const pg::Supervisor& supervisor) {
  boost::json::array out;
  for (std::size_t i = 0; i < supervisor.components().size(); ++i) {
    const pg::Component& component = supervisor.components()[i];
    out.push_back({{"name", component.name},
                   {"port", component.port},
                   {"process", supervisor.statuses()[i].pid},
                   {"log", supervisor.log_path(component).string()}});
  }
  return out;
}

// --- start and stop ---

void wait_for_tick(const DeferredSignals& signals) {
  pollfd fd{.fd = signals.wakeup_fd(), .events = POLLIN, .revents = 0};
  // After a signal, the descriptor stays readable, so poll() would not wait.
  ::poll(&fd, DeferredSignals::pending_signal() == 0 ? 1 : 0, static_cast<int>(kSupervisorTick / 1ms));
}

Result<> run_until_signal(Session& session, const pg::PlaygroundSpec& site, const pg::Workspace& directory,
                          pg::Supervisor& supervisor, const Clock& clock, const DeferredSignals& signals) {
  const SteadyTime started_at = clock.now();
  const bool structured = session.output_format != OutputFormat::table;
  StatusScreen screen(clock, supervisor, structured);
  boost::json::object endpoints = endpoints_to_json(site, directory);
  bool announced = false;
  while (DeferredSignals::pending_signal() == 0) {
    supervisor.tick();
    screen.refresh();
    if (!announced && supervisor.all_ready()) {
      announced = true;
      const double seconds = std::chrono::duration<double>(clock.now() - started_at).count();
      endpoints["seconds"] = seconds;
      endpoints["components"] = processes_to_json(supervisor);
      std::string text = tr("ready after {:.1f} s; Ctrl-C stops it\n{}", seconds, format_endpoints(endpoints));
      if (structured || !is_stdout_tty()) {
        TRYV(session.print(endpoints, text));
        std::fflush(stdout);
      } else {
        screen.set_footer(text);
      }
    }
    wait_for_tick(signals);
  }
  supervisor.request_stop();
  while (!supervisor.all_stopped()) {
    supervisor.tick();
    screen.refresh();
    wait_for_tick(signals);
  }
  return {};
}

Result<> run_playground(Session& session, const PlaygroundOptions& options) {
  if (options.node_count && (*options.node_count % 2 == 0 || *options.node_count > kMaxPlaygroundNodes))
    return usage_error(tr("--nodes must be an odd number up to {}: an even number tolerates no additional failures",
                          kMaxPlaygroundNodes));
  const SystemClock clock;
  TRY(const pg::Workspace directory,
      options.directory.empty() ? pg::Workspace::make_temporary() : pg::Workspace::open(options.directory));
  TRY(const pg::PlaygroundSpec site, prepare_playground_site(options, directory));
  const pg::ComponentGroup group = pg::make_all_components(site);
  TRYV(pg::write_component_files(group, directory.log_dir()));
  DeferredSignals signals;
  Result<> result;
  {
    pg::Supervisor supervisor(clock, directory.log_dir(), group.components);
    result = run_until_signal(session, site, directory, supervisor, clock, signals);
  }
  pg::remove_stale_shared_memory(directory.path());
  // The command waits for this signal, so it is not an error.
  signals.clear();
  return result;
}

}  // namespace

void add_playground_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<PlaygroundOptions>();
  CLI::App* command = add_command(
      parent, "playground", "Run a complete installation on this machine until Ctrl-C; needs neither root nor systemd");
  command->add_option("--nodes", options->node_count, "Number of nodes: 1, 3, 5, 7 or 9")->type_name("N [3]");
  command->add_flag("--full", options->full_stack,
                    "Also run HAProxy, PostgreSQL, Redis with Sentinels, Prometheus and Alertmanager; exporters and "
                    "Grafana if installed");
  command->add_flag("--install", options->install_missing_programs, "Install missing programs (apt-get)");
  command->add_option("--port-base", options->port_base, "First port; default: free ports")
      ->check(in_range(1024, 65000))
      ->type_name("PORT");
  command->add_option("--dir", options->directory, "Directory to keep data in between runs")->type_name("DIR");
  command->footer(
      format_examples({"config-center deploy playground                            three nodes on free ports",
                       "config-center deploy playground --full --port-base 20000   a complete installation",
                       "config-center deploy playground --full --dir ./play        keeps its data between runs",
                       "config-center deploy playground --nodes 1 -o json          prints its addresses for scripts"}));
  set_handler(*command, session, [&session, options] { return run_playground(session, *options); });
}

}  // namespace cc::cli
