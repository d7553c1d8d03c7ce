// Inspects and patches the references to ConfigMaps and Secrets in a workload's pod template. Performs no I/O.
//
// A snapshot is an immutable copy of an object, with a checksum appended to its name: shop-3f2a9c01de. A pod keeps the
// snapshot that it was created with.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "agent/kubernetes/resource.h"

namespace cc::agent {

ResourceRef make_snapshot_ref(const ResourceRef& object, std::string_view checksum);
bool is_snapshot_name(const ResourceRef& object, std::string_view name);

// Returns the key of the annotation that holds the object's checksum on templates and pods.
std::string checksum_annotation_key(const ResourceRef& object);

// Returns whether a volume or environment variable refers to the object or one of its snapshots.
bool workload_uses_object(const boost::json::value& workload, const ResourceRef& object);
// Returns whether a container mounts the object with subPath, in which case running pods never see updates.
bool mounts_with_sub_path(const boost::json::value& workload, const ResourceRef& object);

// Identifies the content that pods should get from one object.
struct KubeObjectVersion {
  ResourceRef object;
  std::string checksum;
  bool has_snapshot = false, is_in_live_object = false;  // At least one is true.
};

// Returns the merge patch that gives the pods `versions`, or nullopt if none is needed. Prefers snapshots, except that
// content previously referenced by the object's own name gets that name back, so that a rollback does not replace
// healthy pods.
std::optional<boost::json::object> make_pod_template_patch(const boost::json::value& workload,
                                                           std::span<const KubeObjectVersion> versions);

}  // namespace cc::agent
