#include "agent/kubernetes/resource.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "agent/kubernetes/errors.h"
#include "base/text/text.h"

namespace cc::agent {
namespace {

constexpr std::size_t kMaxResourceNameLength = 253;  // Also applies to data keys.

constexpr std::array kWorkloadKinds{ResourceKind::deployment, ResourceKind::stateful_set, ResourceKind::daemon_set,
                                    ResourceKind::rollout};

constexpr bool is_lower_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

}  // namespace

std::string_view ResourceRef::kind_name() const {
  switch (kind) {
    case ResourceKind::config_map:
      return "configmap";
    case ResourceKind::secret:
      return "secret";
    case ResourceKind::deployment:
      return "deployment";
    case ResourceKind::stateful_set:
      return "statefulset";
    case ResourceKind::daemon_set:
      return "daemonset";
    case ResourceKind::rollout:
      return "rollout";
    case ResourceKind::pod:
      return "pod";
    case ResourceKind::event:
      return "event";
  }
  std::unreachable();
}

std::string_view ResourceRef::api_version() const {
  if (kind == ResourceKind::rollout) return "argoproj.io/v1alpha1";
  return std::ranges::count(kWorkloadKinds, kind) > 0 ? "apps/v1" : "v1";
}

std::string ResourceRef::to_string() const {
  return fmt::format("{}/{}", kind_name(), name);
}

Result<> validate_resource_name(std::string_view name) {
  const auto is_label = [](std::string_view label) {
    return !label.empty() && label.front() != '-' && label.back() != '-' &&
           std::ranges::all_of(label, [](char c) { return is_lower_or_digit(c) || c == '-'; });
  };
  if (!name.empty() && name.size() <= kMaxResourceNameLength && std::ranges::all_of(split(name, '.'), is_label))
    return {};
  return fail(errors::KubernetesNameInvalid{.name = name});
}

Result<> validate_kube_data_key(std::string_view key) {
  const auto is_allowed = [](char c) {
    return is_lower_or_digit(to_ascii_lower(c)) || c == '-' || c == '_' || c == '.';
  };
  const bool is_reserved = key.empty() || key == "." || key.starts_with("..");
  if (!is_reserved && key.size() <= kMaxResourceNameLength && std::ranges::all_of(key, is_allowed)) return {};
  return fail(errors::KubernetesKeyInvalid{.key = key});
}

Result<ResourceRef> parse_workload_ref(std::string_view text) {
  const std::size_t slash = text.find('/');
  for (const ResourceKind kind : kWorkloadKinds) {
    ResourceRef workload{.kind = kind, .name = std::string(text.substr(slash + 1))};
    if (slash == std::string_view::npos || !equals_ignore_case(text.substr(0, slash), workload.kind_name())) continue;
    TRYV(validate_resource_name(workload.name));
    return workload;
  }
  return fail(errors::KubernetesWorkloadInvalid{.text = text});
}

}  // namespace cc::agent
