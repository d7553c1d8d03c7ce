// Names of objects in a Kubernetes namespace.
#pragma once

#include <compare>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::agent {

// A rollout is the workload of Argo Rollouts.
enum class ResourceKind { config_map, secret, deployment, stateful_set, daemon_set, rollout, pod, event };

struct ResourceRef {
  ResourceKind kind = ResourceKind::config_map;
  std::string name;  // has passed validate_resource_name()

  std::string_view kind_name() const;    // as in kubectl: "configmap"
  std::string_view api_version() const;  // "v1", "apps/v1"
  std::string to_string() const;         // "configmap/shop"
  auto operator<=>(const ResourceRef&) const = default;
};

// The keys and values of a ConfigMap or Secret, not encoded.
using KubeObjectData = std::map<std::string, std::string>;

// These return invalid_argument for what Kubernetes does not accept.
Result<> validate_resource_name(std::string_view name);
Result<> validate_kube_data_key(std::string_view key);
// Parses "deployment/shop", "statefulset/shop", "daemonset/shop" or "rollout/shop".
Result<ResourceRef> parse_workload_ref(std::string_view text);

}  // namespace cc::agent
