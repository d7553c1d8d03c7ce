#include <algorithm>
#include <iterator>
#include <map>

#include <CLI/CLI.hpp>

#include "base/mutex.h"
#include "base/system/portable.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "operations/deploy/checks/external_servers.h"
#include "operations/deploy/checks/host_check.h"
#include "operations/deploy/checks/network_check.h"
#include "operations/deploy/checks/system_check.h"
#include "operations/deploy/checks/verify.h"
#include "operations/deploy/hosts/connection.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/hosts/parallel_for_each.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/install_grafana.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/sites.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto kRepairTimeout = 2min;  // for one host
constexpr std::size_t kMaxParallelHosts = 16;

struct CheckEnvironmentOptions {
  std::string file = "topology.yaml", package;
  bool show_passed = false, fix = false;
};

Result<deploy::HostFacts> gather_host_facts(const deploy::Topology& topology, const deploy::Host& host, bool fix) {
  const SystemClock clock;
  const auto connection = deploy::connect_to_host(topology, host);
  const auto gather = [&] {
    return deploy::gather_host_facts(*connection, topology, host, clock, {clock, clock.now() + kRepairTimeout});
  };
  auto facts = gather();
  if (fix && facts) {
    if (const std::string repair = deploy::make_repair_script(topology, host, *facts); !repair.empty()) {
      const auto result = connection->run(deploy::wrap_as_root(repair), {clock, clock.now() + kRepairTimeout});
      if (result && result->succeeded()) facts = gather();
    }
  }
  return facts;
}

std::vector<Result<deploy::HostFacts>> gather_all_facts(const deploy::Topology& topology, bool fix) {
  std::vector<Result<deploy::HostFacts>> facts(topology.hosts.size());
  const std::size_t count = topology.hosts.size();
  const WaitIndicator waiting(tr_plural(count, "querying {} host", "querying {} hosts", count));
  deploy::parallel_for_each(topology.hosts, kMaxParallelHosts, [&](const deploy::Host& host) {
    facts[static_cast<std::size_t>(&host - topology.hosts.data())] = gather_host_facts(topology, host, fix);
  });
  return facts;
}

std::vector<deploy::CheckResult> check_grafana_source(const deploy::HostContext& hosts) {
  const deploy::Topology& topology = hosts.topology;
  return deploy::run_probes(hosts, {{.host = topology.grafana->host,
                                     .name = errors::StepGrafanaPackage{},
                                     .script = deploy::grafana_package_source_check_script(topology)}});
}

Result<> check_hosts(Session& session, const CheckEnvironmentOptions& options) {
  TRY(const deploy::Topology topology, read_topology_file(options.file));
  TRY(const deploy::LocalFileContents local, load_local_files(Path(options.file).parent_path(), topology));
  deploy::ProgramRelease release;
  if (!options.package.empty()) {
    const SystemClock clock;
    TRY(release, deploy::inspect_package(options.package, {clock, clock.now() + kRepairTimeout}));
  }
  const std::vector<deploy::CheckResult> findings = run_preflight_checks(topology, local, release, options.fix);
  return print_check_results(session, findings, options.show_passed);
}

}  // namespace

Result<> check_host_compatibility(Session& session, const deploy::Topology& topology,
                                  const deploy::ProgramRelease& release) {
  Mutex mutex;  // guards `found`
  std::map<std::string, deploy::HostFacts> found;
  deploy::parallel_for_each(topology.hosts, kMaxParallelHosts, [&](const deploy::Host& host) {
    if (deploy::is_host_skipped(topology, host.name)) return;
    const SystemClock clock;
    auto facts = deploy::gather_system_facts(*deploy::connect_to_host(topology, host), topology, host,
                                             {clock, clock.now() + kRepairTimeout});
    const MutexLock lock(mutex);
    if (facts) found.emplace(host.name, *std::move(facts));
  });
  std::vector<deploy::CheckResult> findings;
  for (const deploy::Host& host : topology.hosts)
    std::ranges::move(deploy::check_os_compatibility(topology, host, found, release), std::back_inserter(findings));
  if (std::ranges::count(findings, deploy::Verdict::fail, &deploy::CheckResult::verdict) == 0) return {};
  return print_check_results(session, findings, false);
}

std::vector<deploy::CheckResult> run_preflight_checks(const deploy::Topology& topology,
                                                      const deploy::LocalFileContents& local_files,
                                                      const deploy::ProgramRelease& release, bool apply_fixes) {
  const std::vector<Result<deploy::HostFacts>> facts = gather_all_facts(topology, apply_fixes);
  std::map<std::string, deploy::HostFacts> found;
  for (std::size_t i = 0; i < facts.size(); ++i)
    if (facts[i]) found.emplace(topology.hosts[i].name, *facts[i]);
  const SystemClock clock;
  const deploy::HostContext hosts{
      .topology = topology,
      .connect = [&](const deploy::Host& host) { return deploy::connect_to_host(topology, host); },
      .clock = clock};
  deploy::NetworkMeasurements network;
  if (topology.hosts.size() > 1) {
    const WaitIndicator waiting(tr("measuring the network"));
    network = deploy::measure_network(hosts, found);
  }
  std::error_code ignored;  // without the program, the logins are reported as not tested
  const Path program = executable_path(ignored);
  std::vector<deploy::CheckResult> results;
  for (std::size_t i = 0; i < facts.size(); ++i) {
    const deploy::Host& host = topology.hosts[i];
    if (!facts[i]) {
      results.push_back({.host = host.name,
                         .check_name = errors::CheckConnection{},
                         .verdict = deploy::Verdict::fail,
                         .message = facts[i].error()});
      continue;
    }
    std::ranges::move(deploy::check_os_compatibility(topology, host, found, release), std::back_inserter(results));
    std::ranges::move(deploy::check_host_requirements(topology, host, *facts[i]), std::back_inserter(results));
    std::ranges::move(deploy::check_network(topology, host, network), std::back_inserter(results));
    std::ranges::move(deploy::check_external_servers(hosts, host, local_files, program), std::back_inserter(results));
    if (topology.grafana && topology.grafana->host == host.name && facts[i]->has_root_access)
      std::ranges::move(check_grafana_source(hosts), std::back_inserter(results));
  }
  return results;
}

void add_check_environment_command(CLI::App& parent, Session& session) {
  auto options = std::make_shared<CheckEnvironmentOptions>();
  CLI::App* command = add_command(parent, "check", "Check the hosts of a topology against its requirements");
  add_topology_option(*command, options->file);
  command->add_option("--package", options->package, "Also check that the hosts can run this package")
      ->check(CLI::ExistingFile)
      ->type_name("FILE");
  command->add_flag("--all", options->show_passed, "Also show passed checks");
  command->add_flag("--fix", options->fix, "Fix what is safe to fix (kernel settings, the clock), and check again");
  command->footer(format_examples({"config-center deploy check", "config-center deploy check -t prod.yaml --all",
                                   "config-center deploy check --fix",
                                   ("config-center deploy check --package config-center_" CC_VERSION "_amd64.deb"),
                                   "config-center deploy check -t prod.yaml -o json"}));
  set_handler(*command, session, [&session, options] { return check_hosts(session, *options); });
}

}  // namespace cc::cli
