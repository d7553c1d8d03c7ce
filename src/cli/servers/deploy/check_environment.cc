#include <algorithm>
#include <iterator>
#include <map>
#include <mutex>

#include <CLI/CLI.hpp>

#include "base/system/portable.h"
#include "cli/commands.h"
#include "cli/servers/deploy/installation.h"
#include "cli/servers/deploy/topology_file.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"
#include "operations/deploy/hosts/connection.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/hosts/external_servers.h"
#include "operations/deploy/hosts/host_check.h"
#include "operations/deploy/hosts/in_parallel.h"
#include "operations/deploy/hosts/network_check.h"
#include "operations/deploy/hosts/system_check.h"
#include "operations/deploy/hosts/verify.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/install_grafana.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/sites.h"

namespace cc::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto kRepairTimeout = 2min;  // for one host
constexpr std::size_t kAtOnce = 16;

struct CheckEnvironmentOptions {
  std::string file = "topology.yaml", package;
  bool all = false, fix = false;
};

Result<deploy::Facts> facts_of(const deploy::Topology& topology, const deploy::Host& host, bool fix) {
  const SystemClock clock;
  const auto connection = deploy::connect(topology, host);
  const auto ask = [&] {
    return deploy::ask_facts(*connection, topology, host, clock, {clock, clock.now() + kRepairTimeout});
  };
  auto facts = ask();
  if (fix && facts) {
    if (const std::string repair = deploy::repair_script(topology, host, *facts); !repair.empty()) {
      const auto done = connection->run(deploy::as_root(repair), {clock, clock.now() + kRepairTimeout});
      if (done && done->good()) facts = ask();
    }
  }
  return facts;
}

std::vector<Result<deploy::Facts>> ask_all(const deploy::Topology& topology, bool fix) {
  std::vector<Result<deploy::Facts>> facts(topology.hosts.size());
  const std::size_t count = topology.hosts.size();
  const Waiting waiting(translated_plural(count, "querying {} host", "querying {} hosts", count));
  deploy::in_parallel(topology.hosts, kAtOnce, [&](const deploy::Host& host) {
    facts[static_cast<std::size_t>(&host - topology.hosts.data())] = facts_of(topology, host, fix);
  });
  return facts;
}

std::vector<deploy::CheckResult> check_grafana_source(const deploy::Hosts& hosts) {
  const deploy::Topology& topology = hosts.topology;
  return deploy::verify(hosts, {{.host = topology.grafana->host,
                                 .name = errors::StepGrafanaPackage{},
                                 .script = deploy::grafana_source_script(topology)}});
}

Result<> check_hosts(Session& session, const CheckEnvironmentOptions& options) {
  TRY(const deploy::Topology topology, read_topology_file(options.file));
  TRY(const deploy::LocalFiles local, local_files_of(Path(options.file).parent_path(), topology));
  deploy::Release release;
  if (!options.package.empty()) {
    const SystemClock clock;
    TRY(release, deploy::read_release(options.package, {clock, clock.now() + kRepairTimeout}));
  }
  const std::vector<deploy::CheckResult> findings = check_all(topology, local, release, options.fix);
  return print_findings(session, findings, options.all);
}

}  // namespace

Result<> must_suit_the_systems(Session& session, const deploy::Topology& topology, const deploy::Release& release) {
  std::mutex mutex;
  std::map<std::string, deploy::Facts> found;
  deploy::in_parallel(topology.hosts, kAtOnce, [&](const deploy::Host& host) {
    if (deploy::is_left_out(topology, host.name)) return;
    const SystemClock clock;
    auto facts =
        deploy::ask_system(*deploy::connect(topology, host), topology, host, {clock, clock.now() + kRepairTimeout});
    const std::lock_guard lock(mutex);
    if (facts) found.emplace(host.name, *std::move(facts));
  });
  std::vector<deploy::CheckResult> findings;
  for (const deploy::Host& host : topology.hosts)
    std::ranges::move(deploy::check_system(topology, host, found, release), std::back_inserter(findings));
  if (std::ranges::count(findings, deploy::Verdict::fail, &deploy::CheckResult::verdict) == 0) return {};
  return print_findings(session, findings, false);
}

std::vector<deploy::CheckResult> check_all(const deploy::Topology& topology, const deploy::LocalFiles& local,
                                           const deploy::Release& release, bool fix) {
  const std::vector<Result<deploy::Facts>> facts = ask_all(topology, fix);
  std::map<std::string, deploy::Facts> found;
  for (std::size_t i = 0; i < facts.size(); ++i)
    if (facts[i]) found.emplace(topology.hosts[i].name, *facts[i]);
  const SystemClock clock;
  const deploy::Hosts hosts{.topology = topology,
                            .connect = [&](const deploy::Host& host) { return deploy::connect(topology, host); },
                            .clock = clock};
  deploy::Network network;
  if (topology.hosts.size() > 1) {
    const Waiting waiting(translated("measuring the network"));
    network = deploy::measure_network(hosts, found);
  }
  std::error_code unknown;  // without the program, the logins are reported as not tested
  const Path program = own_program(unknown);
  std::vector<deploy::CheckResult> all;
  for (std::size_t i = 0; i < facts.size(); ++i) {
    const deploy::Host& host = topology.hosts[i];
    if (!facts[i]) {
      all.push_back({.host = host.name,
                     .check = errors::CheckConnection{},
                     .verdict = deploy::Verdict::fail,
                     .message = facts[i].error()});
      continue;
    }
    std::ranges::move(deploy::check_system(topology, host, found, release), std::back_inserter(all));
    std::ranges::move(deploy::check_host(topology, host, *facts[i]), std::back_inserter(all));
    std::ranges::move(deploy::check_network(topology, host, network), std::back_inserter(all));
    std::ranges::move(deploy::check_external(hosts, host, local, program), std::back_inserter(all));
    if (topology.grafana && topology.grafana->host == host.name && facts[i]->root)
      std::ranges::move(check_grafana_source(hosts), std::back_inserter(all));
  }
  return all;
}

void add_check_environment(CLI::App& group, Session& session) {
  auto options = std::make_shared<CheckEnvironmentOptions>();
  CLI::App* command = add_command(group, "check", "Check the hosts of a topology against its requirements");
  add_topology_option(*command, options->file);
  command->add_option("--package", options->package, "Also check that the hosts can run this package")
      ->check(CLI::ExistingFile)
      ->type_name("FILE");
  command->add_flag("--all", options->all, "Also show passed checks");
  command->add_flag("--fix", options->fix, "Fix what is safe to fix (kernel settings, the clock), and check again");
  command->footer(examples({"config-center deploy check", "config-center deploy check -t prod.yaml --all",
                            "config-center deploy check --fix",
                            "config-center deploy check --package config-center_" CC_VERSION "_amd64.deb",
                            "config-center deploy check -t prod.yaml -o json"}));
  on_run(*command, session, [&session, options] { return check_hosts(session, *options); });
}

}  // namespace cc::cli
