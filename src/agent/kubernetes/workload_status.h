// Reads the progress of a rollout from the status of a workload and of its pods. No I/O.
#pragma once

#include <optional>
#include <string>

#include <boost/json/value.hpp>

#include "agent/kubernetes/resource.h"

namespace cc::agent {

struct WorkloadStatus {
  enum class Phase {
    unobserved,  // its controller has not seen the latest template yet
    progressing,
    paused,    // it needs human intervention to continue
    stalled,   // past its progress deadline, or aborted
    complete,  // all pods have the latest template, and are available
  };
  Phase phase = Phase::complete;
  std::string reason{};  // Set for `paused` and `stalled`.
  bool has_pods = false;
};
WorkloadStatus parse_workload_status(ResourceKind kind, const boost::json::value& workload);

// Formats the workload's spec.selector.matchLabels as a labelSelector parameter.
std::string pod_label_selector(const boost::json::value& workload);

// Describes the failure if one of the pod's containers has exited twice, is crash-looping, or needs a key that an
// object does not have. Never quotes the pod's output.
std::optional<std::string> find_pod_failure(const boost::json::value& pod);

}  // namespace cc::agent
