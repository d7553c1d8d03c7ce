#include <algorithm>
#include <thread>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/load_balancer.h"
#include "operations/deploy/files/monitoring_tls.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/hosts/verify.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/systemd_services.h"
#include "operations/drill/errors.h"
#include "operations/drill/target.h"

namespace cc::drill {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::seconds kLease = 3min, kRenewal = 20s;
constexpr auto kScriptTimeout = 5min;

std::string_view component_of(Kind kind) {
  switch (kind) {
    case Kind::node:
      return "app";
    case Kind::load_balancer:
      return "load_balancer";
    case Kind::database:
      return "database";
    case Kind::cache:
      return "cache";
    case Kind::sentinel:
      return "sentinel";
  }
  std::unreachable();
}

std::vector<std::string> entry_points_of(const deploy::Topology& topology) {
  std::vector<std::string> all;
  if (const auto& balancer = topology.load_balancer) {
    if (const std::string& address = balancer->virtual_address; !address.empty())
      all.push_back(deploy::balancer_url(topology, address.substr(0, address.find('/'))));
    for (const std::string& host : balancer->hosts)
      all.push_back(deploy::balancer_url(topology, topology.host(host).address));
    return all;
  }
  for (const std::string& host : topology.app.hosts)
    all.push_back(deploy::node_url(topology, topology.host(host)));
  return all;
}

Result<std::string> output_of(const deploy::Hosts& hosts, const std::string& host, const std::string& script) {
  TRY(const ProcessResult result,
      hosts.connect(hosts.topology.host(host))
          ->run(deploy::as_root(script), {hosts.clock, hosts.clock.now() + kScriptTimeout}));
  if (!result.good())
    return fail(errors::ScriptFailedOnHost{.host = host, .output = deploy::message_of_script(result.errors)});
  return std::string(trim(result.output));
}

Access access_to(const deploy::Topology& topology, const deploy::Secrets& secrets, const Path& ca_file) {
  const auto url_of = [&](const auto& server) -> std::string {
    return server ? deploy::monitoring_url(topology, server->host, server->port) : "";
  };
  const bool tls = topology.security.tls.enabled;
  const std::string authority = tls ? ca_file.string() : "";
  // One scrape and one evaluation.
  const std::chrono::milliseconds interval = 2 * parse_duration(topology.monitoring.scrape_interval).value_or(1min);
  return {.parts = parts_of(topology),
          .node_ids = topology.app.numbers,
          .clients = {.entry_points = entry_points_of(topology),
                      .ca_file = authority,
                      .jwt_secret = {},
                      .password = secrets.admin},
          .monitoring = {.prometheus = url_of(topology.prometheus),
                         .alertmanager = url_of(topology.alertmanager),
                         .ca_file = authority,
                         .login = tls ? fmt::format("{}:{}", deploy::kMonitoringUser, secrets.monitoring) : ""},
          .startup = 0s,
          .interval = interval,
          .timeout = 2min + 2 * interval};
}

class InstallationTarget final : public Target {
 public:
  InstallationTarget(const deploy::Hosts& hosts, const deploy::Secrets& secrets, Access access)
      : hosts_(hosts),
        secrets_(secrets),
        access_(std::move(access)),
        services_(deploy::services_of(hosts.topology, secrets)) {}

  const Access& access() const override { return access_; }

  Result<> inject(const Fault& fault) override {
    std::string environment;
    for (const auto& [name, value] : fault.variables)
      environment += fmt::format("Environment=\"{}={}\"\n", name, value);
    // PostgreSQL and Redis are stopped normally: a drill must not depend on their recovery from a crash.
    const bool crashes = fault.kind == Kind::node || fault.kind == Kind::load_balancer;
    const char* function = !environment.empty() ? "restart_with_environment" : crashes ? "crash" : "stop";
    for (const std::string& host : fault.hosts) {
      const deploy::Service& service = service_of(fault.kind, host);
      broken_.push_back(&service);
      TRYV(run(service, function, {{"environment", environment}, {"lease", std::to_string(kLease.count())}}));
    }
    renewed_ = hosts_.clock.now();
    return {};
  }

  Result<> repair(const Fault&) override {
    Result<> all;
    for (const deploy::Service* service : std::exchange(broken_, {}))
      if (auto done = run(*service, "repair"); !done && all) all = std::move(done);
    return all;
  }

  Result<> check() override {
    for (const deploy::CheckResult& each : deploy::verify(hosts_, deploy::health_gates(hosts_.topology, secrets_))) {
      if (each.verdict != deploy::Verdict::pass && each.verdict != deploy::Verdict::warn)
        return fail(errors::DrillCheckFailed{.host = each.host, .check = each.check, .finding = each.message});
    }
    return {};
  }

  void pause(std::chrono::milliseconds time) override {
    std::this_thread::sleep_for(time);
    if (hosts_.clock.now() < renewed_ + kRenewal) return;
    renewed_ = hosts_.clock.now();
    // If a host is not reached in time, it repairs itself, and the drill reports the alerts that are missing then.
    for (const deploy::Service* service : broken_)
      std::ignore = run(*service, "renew");
  }

 private:
  // The first service of a component is the main one: HAProxy, not keepalived.
  const deploy::Service& service_of(Kind kind, const std::string& host) const {
    return *std::ranges::find_if(services_, [&](const deploy::Service& each) {
      return each.component == component_of(kind) && each.host == host;
    });
  }

  Result<> run(const deploy::Service& service, std::string_view function, deploy::ShellVariables variables = {}) {
    variables.insert(variables.end(), {{"unit", service.unit}, {"ready", service.ready}});
    TRYV(output_of(hosts_, service.host, deploy::host_script("drill", function, variables)));
    return {};
  }

  const deploy::Hosts hosts_;
  const deploy::Secrets& secrets_;
  const Access access_;
  const std::vector<deploy::Service> services_;
  std::vector<const deploy::Service*> broken_;
  Mono renewed_{};
};

}  // namespace

Parts parts_of(const deploy::Topology& topology) {
  Parts parts{.nodes = topology.app.hosts,
              .archive = deploy::has_archive(topology),
              .edge_copy = deploy::has_edge_copy(topology)};
  if (topology.load_balancer) parts.load_balancers = topology.load_balancer->hosts;
  if (topology.database) parts.databases = deploy::hosts_of(*topology.database);
  if (topology.cache) {
    parts.caches = deploy::hosts_of(*topology.cache);
    parts.sentinels = topology.cache->sentinels;
  }
  return parts;
}

Result<std::unique_ptr<Target>> installation_target(const deploy::Hosts& hosts, const deploy::Secrets& secrets,
                                                    const Path& ca_file, const std::string& token) {
  Access access = access_to(hosts.topology, secrets, ca_file);
  access.clients.token = token;
  // The secret can be in a file of the operator that only the hosts have.
  TRY(access.clients.jwt_secret, output_of(hosts, hosts.topology.app.hosts.front(),
                                           deploy::host_script("drill", "print_jwt_secret",
                                                               {{"settings", std::string(deploy::kServiceSettings)}})));
  return std::make_unique<InstallationTarget>(hosts, secrets, std::move(access));
}

}  // namespace cc::drill
