#include "deploy/steps/deployment_order.h"

#include <iterator>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "deploy/files/cache.h"
#include "deploy/files/database.h"
#include "deploy/files/monitoring.h"
#include "deploy/files/node_service.h"
#include "deploy/steps/file_step.h"
#include "deploy/steps/install.h"
#include "deploy/steps/membership.h"
#include "deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

Stage configure_stage(const DesiredState& desired) {
  Stage stage{.name = "configure"};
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

// Notes which of the $stale services run, so that undo can start them again.
std::string note_removed_services(const std::string& folder) {
  return fmt::format(
      "install -d -m 0700 {}\n"
      "for each in $stale; do if systemctl is-active --quiet $each; then cp {}/started/$each {}/; fi; done\n",
      folder, kKept, folder);
}

std::string start_removed_services(const std::string& folder) {
  return fmt::format(
      "status=0\n"
      "for each in $(ls {} 2>/dev/null); do\n"
      "  systemctl enable --now --quiet $each && mv {}/$each {}/started/ && (\n{}) || status=1\n"
      "done\n"
      "exit $status\n",
      folder, folder, kKept, wait_until_ready_as_before("$each"));
}

// Stops services that no longer belong to their hosts: either the nodes or all others.
Stage removed_services_stage(const DesiredState& desired, bool nodes) {
  Stage stage{.name = nodes ? "nodes no longer" : "no longer"};
  const std::vector<Service> services = services_of(desired.topology, desired.secrets);
  for (const Host& host : desired.topology.hosts) {
    std::string own;
    for (const Service& service : services)
      if (service.host == host.name) own += " " + service.unit;
    const std::string find = fmt::format(
        "stale=; for each in $(ls {}/started 2>/dev/null | grep {} {}); do case \"{} \" in *\" $each \"*) ;; *) "
        "stale=\"$stale "
        "$each\" ;; "
        "esac; done\n",
        kKept, nodes ? "-x" : "-vx", kServiceUnit, own);
    const std::string removed = desired.run.kept() + "/removed";
    stage.steps.push_back(
        {.host = host.name,
         .name = nodes ? "removed nodes" : "removed services",
         .check = find + "[ -z \"$stale\" ] && exit 0\necho \"will be stopped:$stale; their data are kept\"; exit 1\n",
         // Renames the data folder, because a node that is added again must start without old data.
         .action = find + (nodes ? "" : note_removed_services(removed)) +
                   fmt::format("for each in $stale; do systemctl disable --now --quiet $each; rm -f "
                               "{}/started/$each\n"
                               "  if [ $each = {} ] && [ -e {} ]; then mv {} {}.left-$(date +%s); fi\ndone\n",
                               kKept, kServiceUnit, desired.topology.app.data_dir, desired.topology.app.data_dir,
                               desired.topology.app.data_dir),
         .undo = "",
         // Not for a node: it has already left the cluster.
         .again = nodes ? "" : start_removed_services(removed)});
  }
  return stage;
}

bool is_replica(const Topology& topology, const Service& service) {
  return (service.component == "database" && service.host != topology.database->primary) ||
         (service.component == "cache" && service.host != topology.cache->primary);
}

Step only_if_inactive(Step step, std::string_view unit) {
  step.check = fmt::format("systemctl is-active --quiet {} && exit 0\n{}", unit, step.check);
  return step;
}

Step only_if_active(Step step, std::string_view unit) {
  step.check = fmt::format("systemctl is-active --quiet {} || exit 0\n{}", unit, step.check);
  return step;
}

// For the undo of an upgrade. The new release may have migrated the data of the node, so that the previous one cannot
// read it. Then the node runs the new release again: otherwise the cluster could lose its majority. `start_previous`:
// the script that starts the previous release.
std::string start_either_release(const std::string& start_previous, const DesiredState& desired,
                                 const Service& service) {
  return fmt::format(
      "if ! (\n{previous}\n); then\n"
      // If the release is the same, another attempt would be useless.
      "[ \"$(cat {run}/release 2>/dev/null)\" != releases/{name} ] || exit 1\n"
      "{choose}"
      "rm -f {kept}/started/{unit}\n"  // the next deployment restarts it, also with the same release
      "systemctl reset-failed {unit} 2>/dev/null || true\n"
      "systemctl --no-block restart {unit}\n"
      "{ready}"
      "echo 'the previous release does not start, so this node runs the new one again' >&2; exit 1\n"
      "fi\n",
      fmt::arg("previous", start_previous), fmt::arg("run", desired.run.kept()), fmt::arg("name", desired.release.name),
      fmt::arg("choose", choose_release(desired.release, desired.run)), fmt::arg("kept", kKept),
      fmt::arg("unit", service.unit), fmt::arg("ready", wait_until_ready(service)));
}

Step running_step_of(const DesiredState& desired, const Service& service) {
  const bool node = service.component == "app";
  Step step = running_step(service, files_of(desired.topology, desired.secrets, desired.topology.host(service.host)),
                           node ? desired.release.name : "", desired.run);
  if (!node) return step;
  step.action = choose_release(desired.release, desired.run) + step.action;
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

}  // namespace

Stages stages_to_start(const DesiredState& desired, const std::vector<Service>& services) {
  return staged(desired.topology, services, [&](const Service& service) {
    return only_if_inactive(running_step_of(desired, service), service.unit);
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
    Step step = running_step_of(desired, service);
    const std::string done = fmt::format("{}/restarted-{}", desired.run.kept(), service.unit);
    step.check = fmt::format("[ -e {} ] && exit 0\necho 'will be restarted'; exit 1\n", done);
    step.action += fmt::format("touch {}\n", done);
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
  if (desired.backup) stages.push_back(backup_stage(topology, desired.run));
  if (desired.data) {
    RestoreStages parts = stages_to_restore(topology, *desired.data, desired.release, desired.run, desired.work);
    append(stages, std::move(parts.before));
    restore = std::move(parts.after);
  }
  append(stages, {install_stage(topology), release_stage(topology, desired.release), configure_stage(desired)});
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
    if (stage.name == "cache") stages.push_back(cache_tls_stage(topology, desired.run));
    const bool nodes = stage.name == "app", primary = stage.name == "database";
    if (nodes && topology.cache) stages.push_back(cache_memory_stage(topology, desired.secrets, desired.run));
    if (nodes && desired.data) {
      append(stages, std::move(restore));  // all nodes are members of a new cluster, so none has to join
    } else if (nodes) {
      stages.push_back(joining_stage(topology));
    }
    stages.push_back(std::move(stage));
    if (primary) stages.push_back({.name = "database roles", .steps = {roles_step(topology, desired.secrets)}});
    if (!nodes) continue;
    // A new installation has no clients to interrupt, and its nodes start together. Later, nodes are restarted one
    // after the other, each when the previous one is ready, without downtime.
    Stage rolling{.name = "app, one after the other",
                  .one_host_after_the_other = true,
                  .comes_last = leader_check_script(topology.app)};
    for (Step& step : stages.back().steps) {
      rolling.steps.push_back(only_if_active(step, kServiceUnit));
      step = only_if_inactive(std::move(step), kServiceUnit);
    }
    stages.push_back(std::move(rolling));
  }
  stages.push_back(leaving_stage(topology));
  stages.push_back(removed_services_stage(desired, true));
  return stages;
}

}  // namespace cc::deploy
