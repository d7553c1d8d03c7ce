// ConfigMaps and Secrets that are kept up to date with configs, and the rollouts of their workloads.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/config_set.h"
#include "agent/failure_log.h"
#include "agent/kubernetes/kubernetes_client.h"
#include "agent/kubernetes/managed_object.h"
#include "agent/kubernetes/resource.h"
#include "agent/kubernetes/workload_status.h"
#include "agent/output_tracker.h"
#include "agent/settings.h"
#include "base/clock.h"

namespace cc::agent {

class ObjectReconciler {
 public:
  struct ReconcileResult {
    bool all_written = true;                 // false: something has failed, and must be retried
    std::optional<SteadyTime> requeue_at{};  // a rollout is watched, or is about to start
  };

  // Some programs need long to start, and then fail.
  static constexpr std::chrono::milliseconds kProbationPeriod = std::chrono::minutes(2);

  // For `probation_period` after a rollout, pods that fail still refuse its contents. The settings must outlive this.
  ObjectReconciler(const AgentSettings& settings, std::chrono::milliseconds probation_period);

  // Writes the objects that are missing or differ, points the pod templates at their contents, and checks the rollouts
  // once, without waiting. After a failed rollout, the templates get the last good contents again. `configs_changed`:
  // the configs differ from those of the last call. Failures are logged.
  ReconcileResult reconcile(const ConfigSet& configs, bool configs_changed);

  OutputStatus object_status(const ResourceRef& resource) const;  // of an object, after the last update

 private:
  struct ObjectEntry {
    ManagedObject managed;
    Result<> sync_result{};  // of reading or writing it
  };
  struct WorkloadEntry {
    std::vector<std::size_t> object_indexes;  // indexes of those that restart it
    boost::json::value live_object;           // null: it does not exist
    Result<> sync_result;
    WorkloadStatus status;
    bool is_watched = false;                    // until it is complete with the contents that it has now
    std::optional<SteadyTime> complete_since;   // while it is watched
    std::optional<SteadyTime> probation_until;  // after that
    bool was_seen = false;
    std::string failure_reason;  // of contents that have no better predecessor
  };

  void render_objects(const ConfigSet& configs, bool configs_changed);
  void read_live_resources(KubernetesClient& client);
  void write_objects(KubernetesClient& client);
  Result<> patch_pod_template(KubernetesClient& client, const ResourceRef& workload_ref, WorkloadEntry& workload);
  bool poll_rollout(KubernetesClient& client, const ResourceRef& workload_ref, WorkloadEntry& workload);
  std::optional<std::string> find_failed_pod(KubernetesClient& client, const ResourceRef& workload_ref,
                                             const WorkloadEntry& workload);
  bool fail_rollout(KubernetesClient& client, const ResourceRef& workload_ref, WorkloadEntry& workload,
                    const std::string& cause);
  void finish_rollout(KubernetesClient& client, ObjectEntry& object);
  ReconcileResult log_and_summarize();

  const std::chrono::milliseconds probation_period_;
  std::vector<ObjectEntry> objects_;
  std::map<ResourceRef, WorkloadEntry> workloads_;
  std::optional<SteadyTime> first_change_at_;  // of those that wait for the quiet time
  SteadyTime last_change_at_{};
  FailureLog failure_log_;
};

}  // namespace cc::agent
