#include <algorithm>
#include <filesystem>
#include <thread>

#include "operations/drill/errors.h"
#include "operations/drill/target.h"
#include "operations/playground/supervisor.h"

namespace cc::drill {
namespace {

using namespace std::chrono_literals;
namespace pg = playground;

constexpr auto kSupervisorStep = 100ms;
constexpr auto kPlaygroundStart = 2min;  // only ends a hang

std::vector<std::string> numbered_hosts(std::string_view name, unsigned count) {
  std::vector<std::string> all;
  for (unsigned number = 1; number <= count; ++number)
    all.push_back(pg::numbered(name, number));
  return all;
}

Access access_to(const pg::Site& site, std::chrono::seconds wait) {
  Access access{.parts = parts_of_playground(site.layout.nodes),
                .node_ids = {},
                .clients = {.entry_points = {},
                            .ca_file = site.authority().string(),
                            .jwt_secret = site.secrets.jwt,
                            .password = site.secrets.admin,
                            .only_probes = false},
                .monitoring = {.prometheus = "http://" + site.address("prometheus"),
                               .alertmanager = "http://" + site.address("alertmanager")},
                .startup = kPlaygroundStart,
                .interval = 3s,
                .timeout = 4 * wait};
  for (unsigned number = 1; number <= site.layout.nodes; ++number)
    access.node_ids[pg::numbered("node", number)] = number;
  for (const std::string& balancer : access.parts.load_balancers)
    access.clients.entry_points.push_back("https://" + site.address(balancer));
  return access;
}

Result<> replace_rules(pg::ComponentGroup& all, const Path& to, const Path& from) {
  bool found = false;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(from, error)) {
    if (!entry.path().string().ends_with(".rules.yml")) continue;
    TRY(std::string text, read_file(entry.path()));
    const Path file = to / entry.path().filename();
    std::erase_if(all.files, [&](const pg::File& each) { return each.path == file; });
    all.files.push_back({.path = file, .content = std::move(text)});
    found = true;
  }
  if (!found) return fail(errors::DrillNoRuleFiles{.folder = from.string()});
  return {};
}

Result<pg::ComponentGroup> components_for_drill(pg::Site site, std::chrono::seconds wait, const Path& rules) {
  for (const char* exporter : {"prometheus-postgres-exporter", "prometheus-redis-exporter"}) {
    if (!site.programs.has(exporter)) {
      return fail(errors::DrillExporterMissing{.exporter = std::string_view(exporter)});
    }
  }
  // This machine is not a part of the installation: that it is busy or its disk is full says nothing about the drill.
  site.programs.paths.erase("prometheus-node-exporter");
  site.programs.paths.erase("grafana-server");
  pg::ComponentGroup all = pg::all_of(site);
  const Path prometheus = site.folder / "prometheus";
  TRYV(remove_tree(prometheus / "rules"));
  if (!rules.empty()) TRYV(replace_rules(all, prometheus / "rules", rules));
  for (pg::File& file : all.files) {
    if (file.path.parent_path() == prometheus || file.path.parent_path() == prometheus / "rules")
      file.content = with_short_waits(file.content, wait);
  }
  for (pg::Component& component : all.components) {
    if (!component.name.starts_with("node")) continue;
    component.environment["CONFIG_CENTER_SERVER_DRAIN"] = "2s";         // as in an installation: one node stops alone
    component.environment["CONFIG_CENTER_BACKUP_PRIORITY"] = "normal";  // does not wait for an idle machine
  }
  return all;
}

class PlaygroundTarget final : public Target {
 public:
  PlaygroundTarget(const pg::Folder& folder, pg::Components components, Access access, const Clock& clock)
      : folder_(folder.path()),
        access_(std::move(access)),
        clock_(clock),
        supervisor_(clock, folder.logs(), std::move(components)) {}
  PlaygroundTarget(const PlaygroundTarget&) = delete;
  PlaygroundTarget& operator=(const PlaygroundTarget&) = delete;
  ~PlaygroundTarget() override {
    supervisor_.stop();
    while (!supervisor_.all_stopped())
      step();
    pg::forget_shared_memory(folder_);
  }

  const Access& access() const override { return access_; }

  Result<> inject(const Fault& fault) override {
    for (const std::string& name : fault.hosts)
      fault.variables.empty() ? supervisor_.kill(name) : supervisor_.restart(name, fault.variables);
    if (fault.variables.empty()) return {};
    const Deadline until(clock_, clock_.now() + kPlaygroundStart);
    while (!supervisor_.all_ready() && !until.passed())
      step();
    return check();
  }

  Result<> repair(const Fault& fault) override {
    for (const std::string& name : fault.hosts)
      supervisor_.restart(name, {});
    return {};
  }

  Result<> check() override {
    // One that has exited is the reason why others wait.
    const auto& statuses = supervisor_.statuses();
    auto found = std::ranges::find_if(statuses, [](const pg::Status& each) { return each.why.has_value(); });
    if (found == statuses.end())
      found = std::ranges::find_if(statuses, [](const pg::Status& each) { return each.state != pg::State::ready; });
    if (found == statuses.end()) return {};
    const std::string& name = supervisor_.components()[static_cast<std::size_t>(found - statuses.begin())].name;
    return fail(
        errors::DrillComponentNotReady{.component = name, .state = found->why.value_or(pg::to_string(found->state))});
  }

  void pause(std::chrono::milliseconds time) override {
    const Deadline until(clock_, clock_.now() + time);
    while (!until.passed())
      step();
  }

 private:
  void step() {
    supervisor_.step();
    std::this_thread::sleep_for(kSupervisorStep);
  }

  const Path folder_;
  const Access access_;
  const Clock& clock_;
  pg::Supervisor supervisor_;
};

}  // namespace

Parts parts_of_playground(unsigned nodes) {
  return {.nodes = numbered_hosts("node", nodes),
          .load_balancers = numbered_hosts("haproxy", pg::kBalancers),
          .databases = numbered_hosts("postgres", pg::kDatabases),
          .caches = numbered_hosts("redis", pg::kCaches),
          .sentinels = numbered_hosts("sentinel", pg::kSentinels),
          .archive = true,
          .edge_copy = true};
}

Result<std::unique_ptr<Target>> start_playground(const pg::Site& site, const pg::Folder& folder,
                                                 std::chrono::seconds wait, const Path& rules, const Clock& clock) {
  TRY(pg::ComponentGroup all, components_for_drill(site, wait, rules));
  TRYV(pg::write(all, folder.logs()));
  return std::make_unique<PlaygroundTarget>(folder, std::move(all.components), access_to(site, wait), clock);
}

}  // namespace cc::drill
