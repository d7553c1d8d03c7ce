// ConfigMaps and Secrets that are kept up to date with configs, and the rollouts of their workloads.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "agent/apply_status_tracker.h"
#include "agent/config_set.h"
#include "agent/failure_log.h"
#include "agent/kubernetes/kubernetes_client.h"
#include "agent/kubernetes/managed_kube_object.h"
#include "agent/kubernetes/resource.h"
#include "agent/kubernetes/workload_status.h"
#include "agent/settings.h"
#include "base/clock.h"

namespace cc::agent {

// Not thread-safe.
class ObjectReconciler {
 public:
  struct ReconcileResult {
    bool all_written = true;  // False if something failed and must be retried.
    // When to reconcile again, if a rollout is being watched or is about to start.
    std::optional<SteadyTime> requeue_at{};
  };

  // Covers programs that start slowly and then fail.
  static constexpr std::chrono::milliseconds kProbationPeriod = std::chrono::minutes(2);

  // A pod failure within `probation_period` after a rollout still causes its contents to be refused. `settings` must
  // outlive this object.
  ObjectReconciler(const AgentSettings& settings, std::chrono::milliseconds probation_period);

  // Writes missing or outdated objects, points the pod templates at their contents, and polls each rollout once.
  // Reverts the templates of a failed rollout to the last good contents. Blocks on API requests, but does not wait for
  // rollouts. Logs failures. Set `configs_changed` if `configs` differs from the previous call.
  ReconcileResult reconcile(const ConfigSet& configs, bool configs_changed);

  // Returns the status as of the last reconcile(). `resource` must be one of the configured objects.
  ApplyStatus object_status(const ResourceRef& resource) const;

 private:
  struct ObjectEntry {
    ManagedKubeObject managed;
    Result<> sync_result{};  // The result of the last read or write.
  };
  struct WorkloadEntry {
    std::vector<std::size_t> object_indexes;  // The entries of `objects_` that restart this workload.
    boost::json::value live_object;           // Null if the workload does not exist.
    Result<> sync_result;
    WorkloadStatus status;
    bool is_watched = false;                    // True until its current contents are fully rolled out.
    std::optional<SteadyTime> complete_since;   // Meaningful while `is_watched`.
    std::optional<SteadyTime> probation_until;  // Set when the watch ends.
    bool was_seen = false;
    std::string failure_reason;  // Stays set if there is no content to roll back to.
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
  std::optional<SteadyTime> first_change_at_;  // Start of the current debounce window.
  SteadyTime last_change_at_{};
  FailureLog failure_log_;
};

}  // namespace cc::agent
