#include <poll.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <optional>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/option_checks.h"
#include "cli/servers/deploy/playground_site.h"
#include "cli/servers/deploy/status_screen.h"
#include "cli/session.h"
#include "cli/signals.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "operations/playground/folder.h"
#include "operations/playground/supervisor.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;
namespace pg = playground;

constexpr auto kStep = 100ms;
constexpr unsigned kMaxNodes = 9;

// --- addresses ---

boost::json::array urls(const pg::Site& site, std::string_view name, unsigned count) {
  boost::json::array all;
  for (unsigned number = 1; number <= count; ++number)
    all.emplace_back((site.layout.full ? "https://" : "http://") + site.address(pg::numbered(name, number)));
  return all;
}

boost::json::array addresses(const pg::Site& site, std::string_view name, unsigned count) {
  boost::json::array all;
  for (unsigned number = 1; number <= count; ++number)
    all.emplace_back(site.address(pg::numbered(name, number)));
  return all;
}

boost::json::object places(const pg::Site& site, const pg::Folder& folder) {
  const auto secret = [&](const char* name) { return (folder.path() / "secrets" / name).string(); };
  boost::json::object all{
      {"nodes", urls(site, "node", site.layout.nodes)},
      {"administrator", {{"name", "admin"}, {"password_file", secret("admin")}}},
      {"folder", folder.path().string()},
      {"logs", folder.logs().string()},
  };
  if (!site.layout.full) return all;
  all["load_balancers"] = urls(site, "haproxy", pg::kBalancers);
  all["ca_file"] = site.authority().string();
  all["statistics"] = boost::json::array{"http://" + site.address("haproxy1.statistics") + "/stats",
                                         "http://" + site.address("haproxy2.statistics") + "/stats"};
  all["postgresql"] = {{"servers", addresses(site, "postgres", pg::kDatabases)},
                       {"user", pg::kDatabaseRole},
                       {"database", pg::kDatabase},
                       {"password_file", secret("database")}};
  all["redis"] = {{"servers", addresses(site, "redis", pg::kCaches)},
                  {"sentinels", addresses(site, "sentinel", pg::kSentinels)},
                  {"password_file", secret("cache")}};
  all["prometheus"] = "http://" + site.address("prometheus");
  all["alertmanager"] = "http://" + site.address("alertmanager");
  if (site.programs.has("grafana-server"))
    all["grafana"] = {
        {"url", "http://" + site.address("grafana")}, {"user", "admin"}, {"password_file", secret("grafana-admin")}};
  boost::json::array left_out;
  for (const pg::Program& each : site.programs.missing_programs(true))
    left_out.push_back({{"program", each.name}, {"package", each.package}});
  all["left_out"] = std::move(left_out);
  return all;
}

std::string joined(const boost::json::value& list) {
  std::string all;
  for (const boost::json::value& each : list.as_array())
    all += (all.empty() ? "" : "  ") + std::string(each.as_string());
  return all;
}

std::string text_of(const boost::json::object& all) {
  std::string text;
  const auto line = [&](std::string_view what, std::string_view where) {
    text += fmt::format("{:<15} {}\n", what, where);
  };
  const auto& entries = all.at(all.contains("load_balancers") ? "load_balancers" : "nodes").as_array();
  line(translated("console"), std::string(entries.at(0).as_string()) + "/console/");
  if (all.contains("load_balancers")) {
    line(translated("load balancers"), joined(all.at("load_balancers")));
    line(translated("statistics"), joined(all.at("statistics")));
  }
  line(translated("nodes"), joined(all.at("nodes")));
  if (all.contains("ca_file"))
    line(translated("trust"),
         fmt::format("export CONFIG_CENTER_CA_FILE={0}    (curl --cacert {0})", all.at("ca_file").as_string().c_str()));
  if (all.contains("postgresql")) {
    const auto& database = all.at("postgresql").as_object();
    const auto& cache = all.at("redis").as_object();
    line("PostgreSQL",
         translated("{}  (user and database {}, password in {})", joined(database.at("servers")),
                    database.at("user").as_string().c_str(), database.at("password_file").as_string().c_str()));
    line("Redis", translated("{}  (password in {})", joined(cache.at("servers")),
                             cache.at("password_file").as_string().c_str()));
    line("Sentinels", joined(cache.at("sentinels")));
    line("Prometheus", all.at("prometheus").as_string());
    line("Alertmanager", all.at("alertmanager").as_string());
    if (all.contains("grafana")) line("Grafana", all.at("grafana").at("url").as_string());
    for (const boost::json::value& each : all.at("left_out").as_array())
      line(translated("left out"), translated("{}, package {}", each.at("program").as_string().c_str(),
                                              each.at("package").as_string().c_str()));
  }
  line(translated("administrator"),
       translated("admin, password in {}", all.at("administrator").at("password_file").as_string().c_str()));
  line(translated("folder"), all.at("folder").as_string());
  line(translated("logs"), all.at("logs").as_string());
  return text;
}

boost::json::array processes(const pg::Supervisor& supervisor) {
  boost::json::array all;
  for (std::size_t at = 0; at < supervisor.components().size(); ++at) {
    const pg::Component& component = supervisor.components()[at];
    all.push_back({{"name", component.name},
                   {"port", component.port},
                   {"process", supervisor.statuses()[at].process},
                   {"log", supervisor.log_of(component).string()}});
  }
  return all;
}

// --- start and stop ---

void wait_a_little(const DeferredSignals& signals) {
  pollfd either{.fd = signals.readable_when_noted(), .events = POLLIN, .revents = 0};
  // After a signal, the descriptor stays readable, so poll() would not wait.
  ::poll(&either, DeferredSignals::noted() == 0 ? 1 : 0, static_cast<int>(kStep / 1ms));
}

Result<> run_until_signal(Session& session, const pg::Site& site, const pg::Folder& folder, pg::Supervisor& supervisor,
                          const Clock& clock, const DeferredSignals& signals) {
  const Mono begin = clock.now();
  const bool for_program = session.output != Output::table;
  StatusScreen screen(clock, supervisor, for_program);
  boost::json::object where = places(site, folder);
  bool announced = false;
  while (DeferredSignals::noted() == 0) {
    supervisor.step();
    screen.show();
    if (!announced && supervisor.all_ready()) {
      announced = true;
      const double seconds = std::chrono::duration<double>(clock.now() - begin).count();
      where["seconds"] = seconds;
      where["components"] = processes(supervisor);
      std::string text = translated("ready after {:.1f} s; Ctrl-C stops it\n{}", seconds, text_of(where));
      if (for_program || !output_is_terminal()) {
        TRYV(session.print(where, [&] { return text; }));
        std::fflush(stdout);
      } else {
        screen.say_below(text);
      }
    }
    wait_a_little(signals);
  }
  supervisor.stop();
  while (!supervisor.all_stopped()) {
    supervisor.step();
    screen.show();
    wait_a_little(signals);
  }
  return {};
}

Result<> run_playground(Session& session, const PlaygroundOptions& options) {
  if (options.nodes && (*options.nodes % 2 == 0 || *options.nodes > kMaxNodes))
    return wrong_usage(translated(
        "--nodes must be an odd number up to {}: an even number tolerates no additional failures", kMaxNodes));
  const SystemClock clock;
  TRY(const pg::Folder folder,
      options.folder.empty() ? pg::Folder::make_temporary() : pg::Folder::keep(options.folder));
  TRY(const pg::Site site, playground_site(options, folder));
  const pg::ComponentGroup part = pg::all_of(site);
  TRYV(pg::write(part, folder.logs()));
  Result<> done;
  {
    std::optional<DeferredSignals> signals(std::in_place);
    {
      pg::Supervisor supervisor(clock, folder.logs(), part.components);
      done = run_until_signal(session, site, folder, supervisor, clock, *signals);
    }
    pg::forget_shared_memory(folder.path());
    // The command waits for this signal, so it is not an error.
    signals->forget();
  }
  return done;
}

}  // namespace

void add_playground(CLI::App& group, Session& session) {
  auto options = std::make_shared<PlaygroundOptions>();
  CLI::App* command = add_command(
      group, "playground", "Run a complete installation on this machine until Ctrl-C; needs neither root nor systemd");
  command->add_option("--nodes", options->nodes, "Number of nodes: 1, 3, 5, 7 or 9")->type_name("N [3]");
  command->add_flag("--full", options->full,
                    "Also run HAProxy, PostgreSQL, Redis with Sentinels, Prometheus and Alertmanager; exporters and "
                    "Grafana if installed");
  command->add_flag("--install", options->install, "Install missing programs (apt-get)");
  command->add_option("--port-base", options->port_base, "First port; default: free ports")
      ->check(between(1024, 65000))
      ->type_name("PORT");
  command->add_option("--folder", options->folder, "Folder to keep data in between runs")->type_name("DIR");
  command->footer(
      examples({"config-center deploy playground                            three nodes on free ports",
                "config-center deploy playground --full --port-base 20000   a complete installation",
                "config-center deploy playground --full --folder ./play     keeps its data between runs",
                "config-center deploy playground --nodes 1 -o json          prints its addresses for scripts"}));
  on_run(*command, session, [&session, options] { return run_playground(session, *options); });
}

}  // namespace cc::cli
