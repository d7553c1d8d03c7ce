#include "operations/deploy/steps/deployment_stages.h"

#include <iterator>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "operations/deploy/checks/external_servers.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/node_service.h"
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
  Stage stage{.name = "configure", .has_host_local_checks = true};
  for (const Host& host : desired.topology.hosts) {
    for (RenderedFile& file : render_host_files(desired.topology, desired.secrets, host)) {
      // The new release validates the file, because it will read it.
      if (const auto pos = file.validate_command.find(kCurrentReleaseLink); pos != std::string::npos)
        file.validate_command.replace(pos, kCurrentReleaseLink.size(), desired.release.install_dir());
      stage.steps.push_back(
          make_file_step(host.name, file, desired.secrets, desired.run, desired.overwrite_manual_changes));
    }
  }
  return stage;
}

// A new release may refuse a file that has not changed, which configure_stage() therefore does not validate.
Stage settings_check_stage(const DesiredState& desired) {
  Stage stage{.name = "settings", .has_host_local_checks = true};
  const ShellVariables variables =
      node_shell_variables() + ShellVariables{{"target_binary", desired.release.install_dir() + "/bin/config-center"}};
  for (const std::string& host : all_node_hosts(desired.topology)) {
    stage.steps.push_back({.host = host,
                           .name = errors::StepNodeSettings{},
                           .check_script = make_host_script("node", "check_settings_accepted", variables),
                           .apply_script = make_host_script("node", "validate_settings", variables)});
  }
  return stage;
}

// Stops services that no longer belong to their hosts: either the nodes or all others.
Stage removed_services_stage(const DesiredState& desired, bool nodes) {
  Stage stage{.name = nodes ? "nodes no longer" : std::string(kRemovedServicesStageName)};
  const std::vector<SystemdService> services = list_services(desired.topology, desired.secrets);
  for (const Host& host : desired.topology.hosts) {
    std::string units;
    for (const SystemdService& service : services)
      if (service.host == host.name) units += " " + service.unit_name;
    const ShellVariables variables{{"state_dir", std::string(kDeployStateDir)},
                                   {"run_dir", desired.run.state_dir()},
                                   {"desired_units", units},
                                   {"node_only", to_yes_no(nodes)},
                                   {"node_unit", std::string(kNodeUnitName)},
                                   {"data_dir", desired.topology.app.data_dir}};
    stage.steps.push_back(
        {.host = host.name,
         .name = nodes ? LocalizedMessage(errors::StepRemovedNodes{}) : LocalizedMessage(errors::StepRemovedServices{}),
         .check_script = make_host_script("removed_services", "check_removed_services", variables),
         .apply_script = nodes ? make_host_script("removed_services", "stop_removed_node", variables)
                               : make_host_script("removed_services", "stop_removed_services", variables),
         // Not for a node: it has already left the cluster.
         .post_undo_script = nodes ? "" : make_host_script("removed_services", "start_removed_services", variables)});
  }
  return stage;
}

bool is_replica(const Topology& topology, const SystemdService& service) {
  return (service.component == "database" && service.host != topology.database->primary) ||
         (service.component == "cache" && service.host != topology.cache->primary);
}

Step only_if_inactive(Step step, std::string_view unit) {
  step.check_script = make_host_script("services", "skip_if_active", {{"unit", std::string(unit)}}) + step.check_script;
  return step;
}

Step only_if_active(Step step, std::string_view unit) {
  step.check_script =
      make_host_script("services", "skip_if_inactive", {{"unit", std::string(unit)}}) + step.check_script;
  return step;
}

// For the undo of an upgrade. The new release may have migrated the data of the node, so that the previous one cannot
// read it. Then the node runs the new release again: otherwise the cluster could lose its majority. `start_previous`:
// the script that starts the previous release.
std::string start_previous_or_new_script(const std::string& start_previous, const DesiredState& desired,
                                         const SystemdService& service) {
  return make_host_script("services", "try_previous_release",
                          {{"start_previous", start_previous},
                           {"run_dir", desired.run.state_dir()},
                           {"release", desired.release.name}}) +
         release_activation_script(desired.release, desired.run) +
         make_host_script("services", "restart_with_new_release",
                          {{"unit", service.unit_name},
                           {"readiness_check", service.readiness_script},
                           {"state_dir", std::string(kDeployStateDir)}});
}

Step deploy_service_step(const DesiredState& desired, const SystemdService& service) {
  const bool node = service.component == "app";
  Step step = make_ensure_running_step(
      service, render_host_files(desired.topology, desired.secrets, desired.topology.host(service.host)),
      node ? desired.release.name : "", desired.run);
  if (!node) return step;
  step.apply_script = release_activation_script(desired.release, desired.run) + step.apply_script;
  const std::vector<std::string>& voters = desired.topology.app.hosts;
  if (desired.wait_for_voters && voters.size() > 1 && is_host_listed(service.host, voters)) {
    step.apply_script = wait_for_other_voters_script(desired.topology, service.host) + step.apply_script;
    step.timeout += std::chrono::minutes(1);
  }
  step.undo_script += release_rollback_script(desired.run);
  // The undo of a restore also restores the data of the previous release.
  if (!desired.restore_from)
    step.post_undo_script = start_previous_or_new_script(step.post_undo_script, desired, service);
  // An added node votes. It must leave the cluster before it stops, because the others may have no majority without it.
  // A restore adds no nodes.
  if (!desired.restore_from && is_host_listed(service.host, desired.topology.app.joined_hosts))
    step.post_undo_script = std::exchange(step.undo_script, "") + step.post_undo_script;
  return step;
}

// Services with the same stage name are started together.
std::string stage_name(const Topology& topology, const SystemdService& service) {
  if (!service.site.empty() && service.component != "exporters") return service.component + " of " + service.site;
  return is_replica(topology, service) ? service.component + " replicas" : service.component;
}

void append_stages(Stages& stages, Stages extra) {
  stages.insert(stages.end(), std::make_move_iterator(extra.begin()), std::make_move_iterator(extra.end()));
}

// Groups consecutive services of the same stage, and makes a step for each.
template <class StepFactory>
Stages group_into_stages(const Topology& topology, const std::vector<SystemdService>& services,
                         const StepFactory& make_step) {
  Stages stages;
  for (const SystemdService& service : services) {
    const std::string name = stage_name(topology, service);
    if (stages.empty() || stages.back().name != name) stages.push_back({.name = name});
    stages.back().steps.push_back(make_step(service));
  }
  return stages;
}

// A new installation has no clients to interrupt, and its nodes start together. Later, nodes are restarted one after
// the other, each when the previous one is ready, without downtime.
Stages start_and_roll_stages(const Topology& topology, Stage nodes) {
  Stage rolling{.name = nodes.name + ", one after the other",
                .is_serial = true,
                .is_last_host_script = leader_check_script(topology.app)};
  for (Step& step : nodes.steps) {
    rolling.steps.push_back(only_if_active(step, kNodeUnitName));
    step = only_if_inactive(std::move(step), kNodeUnitName);
  }
  return {std::move(nodes), std::move(rolling)};
}

// What the observers of a site need before they start.
Stages membership_stages(const DesiredState& desired, const Site& site) {
  Stages stages;
  if (site.is_skipped_in_run) return stages;
  if (const std::uint64_t restore = desired.restore_from ? desired.run.number : desired.last_restore_run_number;
      restore != 0)
    stages.push_back(make_observer_reset_stage(desired.topology, site, restore, desired.run));
  stages.push_back(make_cluster_join_stage(desired.topology, "joining of " + site.name, site.observers));
  return stages;
}

// Without a deployment the files on the host stay as they are, also if the topology or a secret has changed. So the
// node must not count as running with the new ones.
Step start_without_deploy_step(const DesiredState& desired, const SystemdService& service) {
  Step step = deploy_service_step(desired, service);
  if (service.component == "app") {
    step.apply_script += make_host_script("services", "invalidate_changed_fingerprint",
                                          {{"unit", service.unit_name},
                                           {"state_dir", std::string(kDeployStateDir)},
                                           {"run_dir", desired.run.state_dir()}});
  }
  return step;
}

}  // namespace

Stages remove_skipped_site_steps(const Topology& topology, Stages stages) {
  for (Stage& stage : stages)
    std::erase_if(stage.steps, [&](const Step& step) { return is_host_skipped(topology, step.host); });
  return stages;
}

Stages make_start_stages(const DesiredState& desired, const std::vector<SystemdService>& services) {
  return group_into_stages(desired.topology, services, [&](const SystemdService& service) {
    return only_if_inactive(start_without_deploy_step(desired, service), service.unit_name);
  });
}

Stages make_stop_stages(const std::vector<SystemdService>& services) {
  Stages stages;
  for (const SystemdService& service : std::views::reverse(services)) {
    if (stages.empty() || stages.back().name != service.component) stages.push_back({.name = service.component});
    stages.back().steps.push_back(make_stop_step(service));
  }
  return stages;
}

Stages make_restart_stages(const DesiredState& desired, const std::vector<SystemdService>& services) {
  Stages stages = group_into_stages(desired.topology, services, [&](const SystemdService& service) {
    Step step = start_without_deploy_step(desired, service);
    const ShellVariables variables{
        {"marker", fmt::format("{}/restarted-{}", desired.run.state_dir(), service.unit_name)},
        {"phrase", std::string(errors::WillBeRestarted::kReason)}};
    step.check_script = make_host_script("common", "check_marker", variables);
    step.apply_script += make_host_script("common", "set_marker", variables);
    return step;
  });
  for (Stage& stage : stages) {
    stage.is_serial = true;
    if (stage.name == "app") stage.is_last_host_script = leader_check_script(desired.topology.app);
  }
  return stages;
}

Stages make_reload_stages(const DesiredState& desired, const std::vector<SystemdService>& services) {
  Stages stages;
  for (const SystemdService& service : services) {
    if (auto step = make_reload_step(service, desired.run))
      stages.push_back({.name = service.component, .steps = {*std::move(step)}});
  }
  return stages;
}

Stages make_deployment_stages(const DesiredState& desired) {
  const Topology& topology = desired.topology;
  Stages stages;
  Stages restore;  // run after the configuration and before the nodes start
  if (desired.take_backup)
    stages.push_back(make_backup_stage(topology, desired.run, desired.retained_backup_run_numbers));
  if (desired.restore_from) {
    RestoreStages parts =
        make_restore_stages(topology, *desired.restore_from, desired.release, desired.run, desired.work_dir);
    append_stages(stages, std::move(parts.before_configure));
    restore = std::move(parts.after_configure);
  }
  append_stages(stages, {make_install_stage(topology), make_release_install_stage(topology, desired.release)});
  stages.push_back(make_external_server_check_stage(topology, desired.secrets.local_files,
                                                    desired.release.install_dir() + "/bin/config-center"));
  append_stages(stages, {configure_stage(desired), settings_check_stage(desired)});
  // After the files are written, because an older release may not know the settings of a newer one.
  if (desired.take_backup && !desired.restore_from)
    stages.push_back(make_downgrade_check_stage(topology, desired.release, desired.run));
  // A replica must be stopped before its slot can be deleted. Nodes are stopped last, after they were removed from the
  // cluster.
  stages.push_back(removed_services_stage(desired, false));
  const auto make_step = [&](const SystemdService& service) { return deploy_service_step(desired, service); };
  for (Stage& stage : group_into_stages(topology, list_services(topology, desired.secrets), make_step)) {
    if (stage.name == "database replicas") {
      Stage copies{.name = "database copies"};
      for (const std::string& replica : topology.database->replicas)
        copies.steps.push_back(make_replica_clone_step(topology, topology.host(replica)));
      stages.push_back(std::move(copies));
    }
    if (stage.name == "cache")
      append_stages(stages, {make_cache_initial_roles_stage(topology, desired.secrets),
                             make_cache_tls_stage(topology, desired.run)});
    const bool nodes = stage.name == "app", primary = stage.name == "database";
    if (nodes && topology.cache)
      append_stages(stages, {make_cache_limits_stage(topology, desired.secrets, desired.run),
                             make_cache_replica_priority_stage(topology, desired.secrets)});
    if (nodes && desired.restore_from) {
      append_stages(stages, std::exchange(restore, {}));  // all nodes are members of a new cluster, so none has to join
    } else if (nodes) {
      stages.push_back(make_cluster_join_stage(topology, "joining", topology.app.joined_hosts));
    }
    const Site* site = find_site_by_host(topology, stage.steps.front().host);
    const bool observers = site != nullptr && stage.name == "app of " + site->name;
    if (observers) append_stages(stages, membership_stages(desired, *site));
    if (nodes || observers) {
      append_stages(stages, start_and_roll_stages(topology, std::move(stage)));
      continue;
    }
    stages.push_back(std::move(stage));
    if (primary)
      stages.push_back({.name = std::string(kDatabaseRolesStageName),
                        .steps = {make_database_roles_step(topology, desired.secrets)}});
  }
  stages.push_back(make_cluster_leave_stage(topology));
  stages.push_back(removed_services_stage(desired, true));
  return stages;
}

}  // namespace cc::deploy
