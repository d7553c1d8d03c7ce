#include "operations/drill/drill.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/servers/deploy/drill_report.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/playground_site.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "cli/signals.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

constexpr unsigned kDrillNodes = 3;

struct DrillOptions {
  std::vector<std::string> faults;
  std::string topology;  // empty: a playground
  bool list = false, with_outages = false, markdown = false;
  PlaygroundOptions playground{.nodes = kDrillNodes, .full = true};
  std::string alert_wait = "20s", rules;
};

// Which node is the leader is only known when a fault begins.
Result<std::vector<drill::Fault>> chosen_faults(const DrillOptions& options, const drill::Parts& parts) {
  auto chosen = drill::choose(drill::faults_of(parts, parts.nodes.front()), options.faults,
                              options.list || options.with_outages || options.topology.empty());
  if (!chosen) return wrong_usage(std::move(chosen).error());
  if (chosen->empty())
    return wrong_usage(translated("every fault in this installation causes an outage: add --with-outages"));
  return chosen;
}

std::vector<std::string> fault_names(const std::vector<drill::Fault>& faults, bool only_outages = false) {
  std::vector<std::string> names;
  for (const drill::Fault& fault : faults)
    if (fault.outage || !only_outages) names.push_back(fault.name);
  return names;
}

void tell_progress(const std::string& line) {
  std::fputs((visible(line) + "\n").c_str(), stderr);
}

Result<> drill_and_report(Session& session, const DrillOptions& options, drill::Target& target,
                          const std::vector<drill::Fault>& faults, const Clock& clock) {
  std::signal(SIGPIPE, SIG_IGN);  // a closed output must not end the drill before its repair
  std::size_t number = 0;
  const drill::Listener listener{
      .interrupted = [] { return DeferredSignals::noted() != 0; },
      .breaking =
          [&](const drill::Fault& fault) {
            tell_progress(fmt::format("[{}/{}] {}: {}", ++number, faults.size(), fault.name, description_of(fault)));
          },
      .repairing =
          [](const drill::Fault& fault) { tell_progress("  " + translated("repairing {}", list_text(fault.hosts))); },
      .alert = [](const drill::FiredAlert& fired) { tell_progress("  " + translated("alert: {}", alert_text(fired))); },
      .judged =
          [](const drill::FaultReport& one) {
            if (one.problems.empty()) tell_progress("  " + translated("passed"));
            for (const drill::Problem& each : one.problems)
              tell_progress("  " + translated("FAILED: {}", description_of(each)));
          }};
  tell_progress(translated("waiting until everything is healthy"));
  TRY(const drill::Report report, drill::run_drill(target, faults, listener, clock));
  TRYV(session.print(report_json(report), [&] { return report_text(report, options.markdown); }));
  TRYV(report.ended);
  if (report.passed()) return {};
  return fail(Code::conflict, translated("the drill failed"));
}

Result<> drill_playground(Session& session, const DrillOptions& options) {
  const auto wait = parse_duration(options.alert_wait);
  if (!wait) return wrong_usage(wait.error());
  if (*wait < 15s)
    return wrong_usage(translated("--alert-wait must be at least 15s: a Redis failover can take that long"));
  TRY(const auto faults, chosen_faults(options, drill::parts_of_playground(kDrillNodes)));
  if (options.list) return session.print(faults_json(faults), [&] { return faults_text(faults); });
  const std::string& kept = options.playground.folder;
  DeferredSignals signals;  // until the playground has stopped, and its folder is removed
  TRY(const playground::Folder folder,
      kept.empty() ? playground::Folder::make_temporary() : playground::Folder::keep(kept));
  TRY(const playground::Site site, playground_site(options.playground, folder));
  const SystemClock clock;
  tell_progress(translated("starting a playground in {}", folder.path().string()));
  TRY(const auto target,
      drill::start_playground(site, folder, std::chrono::ceil<std::chrono::seconds>(*wait), options.rules, clock));
  Result<> done = drill_and_report(session, options, *target, faults, clock);
  signals.forget();  // an interruption is reported as an error
  return done;
}

std::string drill_question(const deploy::Topology& topology, const std::vector<drill::Fault>& faults) {
  const std::vector<std::string> outages = fault_names(faults, true);
  return translated(
             "break parts of {}, one at a time and for several minutes each ({}). Real alerts are sent; publishes, the "
             "archive and the copy in Redis can pause",
             topology.name, list_text(fault_names(faults))) +
         (outages.empty() ? translated("; reads continue")
                          : translated("; CLIENTS CAN NEITHER READ NOR PUBLISH during {}", list_text(outages)));
}

Result<> drill_installation(Session& session, const DrillOptions& options) {
  TRY(const deploy::Topology planned, read_topology_file(options.topology));
  TRY(const auto faults, chosen_faults(options, drill::parts_of(planned)));
  if (options.list) return session.print(faults_json(faults), [&] { return faults_text(faults); });
  if (!planned.prometheus) return wrong_usage(translated("a drill needs Prometheus, and the topology has none"));
  TRYV(session.confirm(drill_question(planned, faults)));
  TRY(const Installation installation, open_installation(options.topology));
  const deploy::Topology& topology = installation.topology;
  if (const auto deployed = installation.records.last_good(); !deployed) return fail(deployed.error());
  DeferredSignals signals;  // until the fault is repaired, and the lock is released
  const auto connection = deploy::connect(topology, deploy::host_of_lock(topology));
  TRY(const auto lock, deploy::Lock::take(*connection, "drill", installation.clock));
  const char* token = std::getenv("CONFIG_CENTER_TOKEN");
  TRY(const auto target, drill::installation_target(installation.hosts(), installation.secrets,
                                                    secrets_folder(options.topology, topology) / "tls/ca.pem",
                                                    token != nullptr ? token : ""));
  Result<> done = drill_and_report(session, options, *target, faults, installation.clock);
  signals.forget();  // an interruption is reported as an error
  return done;
}

}  // namespace

void add_drill(CLI::App& group, Session& session) {
  auto options = std::make_shared<DrillOptions>();
  CLI::App* command =
      add_command(group, "drill", "Break one component at a time, and check what clients notice and which alerts fire");
  command->add_option("faults", options->faults, "Faults to inject; default: all")->type_name("FAULT");
  command->add_flag("--list", options->list, "List the faults without injecting any");
  command->add_flag("--markdown", options->markdown, "Print the report as a Markdown table");
  CLI::Option* topology =
      command->add_option("-t,--topology", options->topology, "Break this installation; default: a new playground")
          ->type_name("FILE");
  command->add_flag("--with-outages", options->with_outages, "Installation: also inject faults that stop all reads")
      ->needs(topology);
  add_yes(*command, session);
  command->add_option("--alert-wait", options->alert_wait, "Playground: maximum time that an alert stays pending")
      ->capture_default_str()
      ->type_name("DURATION")
      ->excludes(topology);
  command->add_option("--rules", options->rules, "Playground: folder with *.rules.yml files that add or replace rules")
      ->type_name("DIR")
      ->excludes(topology);
  command->add_option("--folder", options->playground.folder, "Playground: folder for logs and metrics")
      ->type_name("DIR")
      ->excludes(topology);
  command->add_flag("--install", options->playground.install, "Install missing programs (apt-get)")->excludes(topology);
  command->footer(examples(
      {"config-center deploy drill                                   all faults, in a playground",
       "config-center deploy drill --list", "config-center deploy drill leader database -o json",
       "config-center deploy drill -t topology.yaml node cache       in an installation, after confirmation"}));
  on_run(*command, session, [&session, options] {
    return options->topology.empty() ? drill_playground(session, *options) : drill_installation(session, *options);
  });
}

}  // namespace cc::cli
