// ConfigMaps and Secrets that are kept up to date with configs, and the rollouts of their workloads.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "client/agent/configs.h"
#include "client/agent/kubernetes/api.h"
#include "client/agent/kubernetes/managed_object.h"
#include "client/agent/kubernetes/resource.h"
#include "client/agent/kubernetes/workload_status.h"
#include "client/agent/outcomes.h"
#include "client/agent/problem_log.h"
#include "client/agent/settings.h"

namespace cc::agent {

class ManagedObjects {
 public:
  struct State {
    bool is_written = true;            // false: something has failed, and must be retried
    std::optional<Mono> look_again{};  // a rollout is watched, or is about to start
  };

  // Some programs need long to start, and then fail.
  static constexpr std::chrono::milliseconds kSuspectFor = std::chrono::minutes(2);

  // For `suspect_for` after a rollout, pods that fail still refuse its contents. The settings must outlive this.
  ManagedObjects(const AgentSettings& settings, std::chrono::milliseconds suspect_for);

  // Writes the objects that are missing or differ, points the pod templates at their contents, and checks the rollouts
  // once, without waiting. After a failed rollout, the templates get the last good contents again. `changed`: the
  // configs differ from those of the last call. Failures are logged.
  State update(const Configs& configs, bool changed);

  Outcome outcome_of(const Resource& resource) const;  // of an object, after the last update

 private:
  struct Object {
    ManagedObject managed;
    Result<> problem{};  // of reading or writing it
  };
  struct Workload {
    std::vector<std::size_t> objects;  // indexes of those that restart it
    boost::json::value live;           // null: it does not exist
    Result<> problem;
    WorkloadStatus status;
    bool is_watched = false;             // until it is complete with the contents that it has now
    std::optional<Mono> complete_since;  // while it is watched
    std::optional<Mono> suspect_until;   // after that
    bool was_seen = false;
    std::string failure;  // of contents that have no better predecessor
  };

  void render(const Configs& configs, bool changed);
  void read_all(KubernetesApi& api);
  void write_objects(KubernetesApi& api);
  Result<> point_at_contents(KubernetesApi& api, const Resource& name, Workload& workload);
  bool watch(KubernetesApi& api, const Resource& name, Workload& workload);
  std::optional<std::string> check_pods(KubernetesApi& api, const Resource& name, const Workload& workload);
  bool refuse(KubernetesApi& api, const Resource& name, Workload& workload, const std::string& cause);
  void finish(KubernetesApi& api, Object& object);
  State log_problems();

  const std::chrono::milliseconds suspect_for_;
  std::vector<Object> objects_;
  std::map<Resource, Workload> workloads_;
  std::optional<Mono> first_change_;  // of those that wait for the quiet time
  Mono last_change_{};
  ProblemLog problems_;
};

}  // namespace cc::agent
