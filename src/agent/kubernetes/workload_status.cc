#include "agent/kubernetes/workload_status.h"

#include <cstdint>
#include <string_view>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "agent/kubernetes/kubernetes_client.h"

namespace cc::agent {
namespace {

namespace json = boost::json;

bool has_all_pods_updated(ResourceKind kind, const json::value& workload, std::int64_t desired) {
  const auto count = [&](std::string_view name) { return get_nested_int(workload, {"status", name}); };
  if (kind == ResourceKind::daemon_set)
    return count("updatedNumberScheduled") >= desired && count("numberAvailable") >= desired;
  const std::int64_t updated = count("updatedReplicas");
  return updated >= desired && count("replicas") <= updated && count("availableReplicas") >= desired;
}

// Empty if Kubernetes replaces all pods by itself.
std::string_view pause_reason(const json::value& workload) {
  if (get_nested_bool(workload, {"spec", "paused"})) return "it is paused; go on with: kubectl rollout resume";
  if (get_nested_string(workload, {"spec", "updateStrategy", "type"}) == "OnDelete")
    return "its update strategy is OnDelete; delete the old pods";
  const std::int64_t partition = get_nested_int(workload, {"spec", "updateStrategy", "rollingUpdate", "partition"});
  const std::int64_t others = get_nested_int(workload, {"spec", "replicas"}) - partition;
  if (partition > 0 && get_nested_int(workload, {"status", "updatedReplicas"}) >= others)
    return "its partition keeps the old pods; set it to 0";
  return "";
}

// Returns whether a paused Rollout will resume automatically.
bool is_timed_pause(const json::value& rollout) {
  const std::string cause = get_nested_string(rollout, {"status", "message"});
  if (cause == "BlueGreenPause") {
    const json::value* const automatic =
        find_nested(rollout, {"spec", "strategy", "blueGreen", "autoPromotionEnabled"});
    return automatic == nullptr || *automatic != false;
  }
  const auto steps = get_nested_array(rollout, {"spec", "strategy", "canary", "steps"});
  const auto step = static_cast<std::size_t>(get_nested_int(rollout, {"status", "currentStepIndex"}));
  return cause == "CanaryPauseStep" && step < steps.size() &&
         find_nested(steps[step], {"pause", "duration"}) != nullptr;
}

// Its controller sums up the steps, the analyses and the deadline in a phase.
WorkloadStatus parse_argo_rollout_status(const json::value& rollout) {
  using Phase = WorkloadStatus::Phase;
  const auto status = [&](std::string_view name) { return get_nested_string(rollout, {"status", name}); };
  if (status("observedGeneration") != std::to_string(get_nested_int(rollout, {"metadata", "generation"})))
    return {.phase = Phase::unobserved};
  const std::string phase = status("phase");
  if (phase == "Healthy") return {.has_pods = get_nested_int(rollout, {"status", "replicas"}) > 0};
  if (phase == "Paused" && !is_timed_pause(rollout))
    return {
        .phase = Phase::paused, .reason = "it is paused; go on with: kubectl argo rollouts promote", .has_pods = true};
  if (phase != "Degraded") return {.phase = Phase::progressing, .has_pods = true};
  // Otherwise the template is the stable one, and no new content is to blame.
  const bool is_update = status("currentPodHash") != status("stableRS");
  return {.phase = is_update ? Phase::stalled : Phase::paused,
          .reason = fmt::format("it is degraded: {}", status("message")),
          .has_pods = true};
}

// One exit proves little: many programs exit once while a sidecar or database is not ready.
std::optional<std::string> find_container_failure(const json::value& status) {
  if (get_nested_bool(status, {"ready"})) return std::nullopt;  // also an init container that has succeeded
  const std::string waiting = get_nested_string(status, {"state", "waiting", "reason"});
  if (waiting == "CreateContainerConfigError" &&
      get_nested_string(status, {"state", "waiting", "message"}).contains("couldn't find key"))
    return "needs a key that the new content lacks";
  const bool has_terminated = find_nested(status, {"state", "terminated"}) != nullptr;
  const std::int64_t exit_count = get_nested_int(status, {"restartCount"}) + (has_terminated ? 1 : 0);
  if (exit_count < 2 && waiting != "CrashLoopBackOff") return std::nullopt;
  return fmt::format("ends again and again, with status {}",
                     get_nested_int(status, {has_terminated ? "state" : "lastState", "terminated", "exitCode"}));
}

}  // namespace

WorkloadStatus parse_workload_status(ResourceKind kind, const json::value& workload) {
  using Phase = WorkloadStatus::Phase;
  if (kind == ResourceKind::rollout) return parse_argo_rollout_status(workload);
  if (get_nested_int(workload, {"metadata", "generation"}) > get_nested_int(workload, {"status", "observedGeneration"}))
    return {.phase = Phase::unobserved};
  const std::int64_t desired = kind == ResourceKind::daemon_set
                                   ? get_nested_int(workload, {"status", "desiredNumberScheduled"})
                                   : get_nested_int(workload, {"spec", "replicas"});
  if (has_all_pods_updated(kind, workload, desired)) return {.has_pods = desired > 0};
  if (const std::string_view reason = pause_reason(workload); !reason.empty())
    return {.phase = Phase::paused, .reason = std::string(reason), .has_pods = true};
  for (const json::value& condition : get_nested_array(workload, {"status", "conditions"})) {
    if (get_nested_string(condition, {"reason"}) == "ProgressDeadlineExceeded")
      return {.phase = Phase::stalled, .reason = "its new pods were not ready within the deadline", .has_pods = true};
  }
  return {.phase = Phase::progressing, .has_pods = true};
}

std::string pod_label_selector(const json::value& workload) {
  const json::value* const labels = find_nested(workload, {"spec", "selector", "matchLabels"});
  if (labels == nullptr || !labels->is_object()) return "";
  std::vector<std::string> terms;
  for (const json::key_value_pair& label : labels->get_object())
    terms.push_back(fmt::format("{}={}", std::string_view(label.key()), get_nested_string(label.value(), {})));
  return fmt::format("{}", fmt::join(terms, ","));
}

std::optional<std::string> find_pod_failure(const json::value& pod) {
  // The containers of such a pod exit for unrelated reasons, such as an eviction.
  if (find_nested(pod, {"metadata", "deletionTimestamp"}) != nullptr ||
      get_nested_string(pod, {"status", "phase"}) == "Failed")
    return std::nullopt;
  for (const std::string_view list : {"initContainerStatuses", "containerStatuses"}) {
    for (const json::value& status : get_nested_array(pod, {"status", list})) {
      if (const auto failure = find_container_failure(status)) {
        return fmt::format("the container {} of the pod {} {}", get_nested_string(status, {"name"}),
                           get_nested_string(pod, {"metadata", "name"}), *failure);
      }
    }
  }
  return std::nullopt;
}

}  // namespace cc::agent
