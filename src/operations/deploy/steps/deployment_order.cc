#include "operations/deploy/steps/deployment_order.h"

#include <iterator>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/hosts/external_servers.h"
#include "operations/deploy/scripts/errors.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/file_step.h"
#include "operations/deploy/steps/install.h"
#include "operations/deploy/steps/membership.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

Stage configure_stage(const DesiredState& desired) {
  Stage stage{.name = "configure", .is_local = true};
  for (const Host& host : desired.topology.hosts) {
    for (RenderedFile& file : files_of(desired.topology, desired.secrets, host)) {
      // The new release validates the file, because it will read it.
      if (const auto at = file.validator.find(kCurrentRelease); at != std::string::npos)
        file.validator.replace(at, kCurrentRelease.size(), desired.release.folder());
      stage.steps.push_back(file_step(host.name, file, desired.secrets, desired.run, desired.overwrite));
    }
  }
  return stage;
}

// Stops services that no longer belong to their hosts: either the nodes or all others.
Stage removed_services_stage(const DesiredState& desired, bool nodes) {
  Stage stage{.name = nodes ? "nodes no longer" : std::string(kRemovedServicesStage)};
  const std::vector<Service> services = services_of(desired.topology, desired.secrets);
  for (const Host& host : desired.topology.hosts) {
    std::string own;
    for (const Service& service : services)
      if (service.host == host.name) own += " " + service.unit;
    const ShellVariables variables{{"kept", std::string(kKept)},
                                   {"run", desired.run.kept()},
                                   {"own", own},
                                   {"nodes", yes_or_no(nodes)},
                                   {"node_unit", std::string(kServiceUnit)},
                                   {"data", desired.topology.app.data_dir}};
    stage.steps.push_back({.host = host.name,
                           .name = nodes ? Phrase(errors::StepRemovedNodes{}) : Phrase(errors::StepRemovedServices{}),
                           .check = host_script("removed_services", "check_removed_services", variables),
                           .action = nodes ? host_script("removed_services", "stop_removed_node", variables)
                                           : host_script("removed_services", "stop_removed_services", variables),
                           .undo = "",
                           // Not for a node: it has already left the cluster.
                           .again = nodes ? "" : host_script("removed_services", "start_removed_services", variables)});
  }
  return stage;
}

bool is_replica(const Topology& topology, const Service& service) {
  return (service.component == "database" && service.host != topology.database->primary) ||
         (service.component == "cache" && service.host != topology.cache->primary);
}

Step only_if_inactive(Step step, std::string_view unit) {
  step.check = host_script("services", "skip_if_active", {{"unit", std::string(unit)}}) + step.check;
  return step;
}

Step only_if_active(Step step, std::string_view unit) {
  step.check = host_script("services", "skip_if_inactive", {{"unit", std::string(unit)}}) + step.check;
  return step;
}

// For the undo of an upgrade. The new release may have migrated the data of the node, so that the previous one cannot
// read it. Then the node runs the new release again: otherwise the cluster could lose its majority. `start_previous`:
// the script that starts the previous release.
std::string start_either_release(const std::string& start_previous, const DesiredState& desired,
                                 const Service& service) {
  return host_script(
             "services", "try_previous_release",
             {{"start_previous", start_previous}, {"run", desired.run.kept()}, {"release", desired.release.name}}) +
         choose_release(desired.release, desired.run) +
         host_script("services", "restart_with_new_release",
                     {{"unit", service.unit}, {"ready", service.ready}, {"kept", std::string(kKept)}});
}

Step running_step_of(const DesiredState& desired, const Service& service) {
  const bool node = service.component == "app";
  Step step = running_step(service, files_of(desired.topology, desired.secrets, desired.topology.host(service.host)),
                           node ? desired.release.name : "", desired.run);
  if (!node) return step;
  step.action = choose_release(desired.release, desired.run) + step.action;
  const std::vector<std::string>& voters = desired.topology.app.hosts;
  if (desired.waits_for_voters && voters.size() > 1 && is_among(service.host, voters)) {
    step.action = other_voters_script(desired.topology, service.host) + step.action;
    step.timeout += std::chrono::minutes(1);
  }
  step.undo += choose_release_before(desired.run);
  // The undo of a restore also restores the data of the previous release.
  if (!desired.data) step.again = start_either_release(step.again, desired, service);
  // An added node votes. It must leave the cluster before it stops, because the others may have no majority without it.
  // A restore adds no nodes.
  if (!desired.data && is_among(service.host, desired.topology.app.joined))
    step.again = std::exchange(step.undo, "") + step.again;
  return step;
}

// Services with the same stage name are started together.
std::string stage_name(const Topology& topology, const Service& service) {
  if (!service.site.empty() && service.component != "exporters") return service.component + " of " + service.site;
  return is_replica(topology, service) ? service.component + " replicas" : service.component;
}

void append(Stages& stages, Stages more) {
  stages.insert(stages.end(), std::make_move_iterator(more.begin()), std::make_move_iterator(more.end()));
}

// Groups consecutive services of the same stage, and makes a step for each.
template <class Make>
Stages staged(const Topology& topology, const std::vector<Service>& services, const Make& make) {
  Stages stages;
  for (const Service& service : services) {
    const std::string name = stage_name(topology, service);
    if (stages.empty() || stages.back().name != name) stages.push_back({.name = name});
    stages.back().steps.push_back(make(service));
  }
  return stages;
}

// A new installation has no clients to interrupt, and its nodes start together. Later, nodes are restarted one after
// the other, each when the previous one is ready, without downtime.
Stages start_then_restart(const Topology& topology, Stage nodes) {
  Stage rolling{.name = nodes.name + ", one after the other",
                .one_host_after_the_other = true,
                .comes_last = leader_check_script(topology.app)};
  for (Step& step : nodes.steps) {
    rolling.steps.push_back(only_if_active(step, kServiceUnit));
    step = only_if_inactive(std::move(step), kServiceUnit);
  }
  return {std::move(nodes), std::move(rolling)};
}

// What the observers of a site need before they start.
Stages membership_stages(const DesiredState& desired, const Site& site) {
  Stages stages;
  if (site.left_out) return stages;
  if (const std::uint64_t restore = desired.data ? desired.run.number : desired.last_restore; restore != 0)
    stages.push_back(observers_after_restore(desired.topology, site, restore, desired.run));
  stages.push_back(joining_stage(desired.topology, site));
  return stages;
}

// Without a deployment the files on the host stay as they are, also if the topology or a secret has changed. So the
// node must not count as running with the new ones.
Step with_files_unchanged(const DesiredState& desired, const Service& service) {
  Step step = running_step_of(desired, service);
  if (service.component == "app") {
    step.action += host_script("services", "doubt_new_fingerprint",
                               {{"unit", service.unit}, {"kept", std::string(kKept)}, {"run", desired.run.kept()}});
  }
  return step;
}

}  // namespace

Stages without_left_out_sites(const Topology& topology, Stages stages) {
  for (Stage& stage : stages)
    std::erase_if(stage.steps, [&](const Step& step) { return is_left_out(topology, step.host); });
  return stages;
}

Stages stages_to_start(const DesiredState& desired, const std::vector<Service>& services) {
  return staged(desired.topology, services, [&](const Service& service) {
    return only_if_inactive(with_files_unchanged(desired, service), service.unit);
  });
}

Stages stages_to_stop(const std::vector<Service>& services) {
  Stages stages;
  for (const Service& service : std::views::reverse(services)) {
    if (stages.empty() || stages.back().name != service.component) stages.push_back({.name = service.component});
    stages.back().steps.push_back(stopped_step(service));
  }
  return stages;
}

Stages stages_to_restart(const DesiredState& desired, const std::vector<Service>& services) {
  Stages stages = staged(desired.topology, services, [&](const Service& service) {
    Step step = with_files_unchanged(desired, service);
    const ShellVariables variables{{"marker", fmt::format("{}/restarted-{}", desired.run.kept(), service.unit)},
                                   {"phrase", std::string(errors::WillBeRestarted::kReason)}};
    step.check = host_script("common", "check_marker", variables);
    step.action += host_script("common", "set_marker", variables);
    return step;
  });
  for (Stage& stage : stages) {
    stage.one_host_after_the_other = true;
    if (stage.name == "app") stage.comes_last = leader_check_script(desired.topology.app);
  }
  return stages;
}

Stages stages_to_reload(const DesiredState& desired, const std::vector<Service>& services) {
  Stages stages;
  for (const Service& service : services) {
    if (auto step = reloaded_step(service, desired.run))
      stages.push_back({.name = service.component, .steps = {*std::move(step)}});
  }
  return stages;
}

Stages stages_of(const DesiredState& desired) {
  const Topology& topology = desired.topology;
  Stages stages;
  Stages restore;  // run after the configuration and before the nodes start
  if (desired.backup) stages.push_back(backup_stage(topology, desired.run, desired.needed_backups));
  if (desired.data) {
    RestoreStages parts = stages_to_restore(topology, *desired.data, desired.release, desired.run, desired.work);
    append(stages, std::move(parts.before));
    restore = std::move(parts.after);
  }
  append(stages, {install_stage(topology), release_stage(topology, desired.release)});
  stages.push_back(
      external_stage(topology, desired.secrets.local_files, desired.release.folder() + "/bin/config-center"));
  stages.push_back(configure_stage(desired));
  // After the files are written, because an older release may not know the settings of a newer one.
  if (desired.backup && !desired.data) stages.push_back(downgrade_stage(topology, desired.release, desired.run));
  // A replica must be stopped before its slot can be deleted. Nodes are stopped last, after they were removed from the
  // cluster.
  stages.push_back(removed_services_stage(desired, false));
  const auto running = [&](const Service& service) { return running_step_of(desired, service); };
  for (Stage& stage : staged(topology, services_of(topology, desired.secrets), running)) {
    if (stage.name == "database replicas") {
      Stage copies{.name = "database copies"};
      for (const std::string& replica : topology.database->replicas)
        copies.steps.push_back(copy_step(topology, topology.host(replica)));
      stages.push_back(std::move(copies));
    }
    if (stage.name == "cache")
      append(stages, {cache_first_roles_stage(topology, desired.secrets), cache_tls_stage(topology, desired.run)});
    const bool nodes = stage.name == "app", primary = stage.name == "database";
    if (nodes && topology.cache)
      append(stages, {cache_limits_stage(topology, desired.secrets, desired.run),
                      cache_priority_stage(topology, desired.secrets)});
    if (nodes && desired.data) {
      append(stages, std::exchange(restore, {}));  // all nodes are members of a new cluster, so none has to join
    } else if (nodes) {
      stages.push_back(joining_stage(topology));
    }
    const Site* site = site_of(topology, stage.steps.front().host);
    const bool observers = site != nullptr && stage.name == "app of " + site->name;
    if (observers) append(stages, membership_stages(desired, *site));
    if (nodes || observers) {
      append(stages, start_then_restart(topology, std::move(stage)));
      continue;
    }
    stages.push_back(std::move(stage));
    if (primary)
      stages.push_back({.name = std::string(kDatabaseRolesStage), .steps = {roles_step(topology, desired.secrets)}});
  }
  stages.push_back(leaving_stage(topology));
  stages.push_back(removed_services_stage(desired, true));
  return stages;
}

}  // namespace cc::deploy
