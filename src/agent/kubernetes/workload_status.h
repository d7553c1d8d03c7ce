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
    paused,    // it goes on only after a person has acted
    stalled,   // past its progress deadline, or aborted
    complete,  // all pods have the latest template, and are available
  };
  Phase phase = Phase::complete;
  std::string reason{};  // for held and stuck
  bool has_pods = false;
};
WorkloadStatus parse_workload_status(ResourceKind kind, const boost::json::value& workload);

// The matchLabels of its selector, as a labelSelector of the API.
std::string pod_label_selector(const boost::json::value& workload);

// Why the pod cannot run: a container has ended twice, or lacks a key of an object. It quotes no output of the pod.
std::optional<std::string> find_pod_failure(const boost::json::value& pod);

}  // namespace cc::agent
