// How the pod template of a workload names ConfigMaps and Secrets. No I/O.
//
// A snapshot is an immutable copy of an object, whose name ends in a checksum: shop-3f2a9c01de. A pod keeps the
// snapshot with which it was created.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "agent/kubernetes/resource.h"

namespace cc::agent {

ResourceRef snapshot_resource(const ResourceRef& object, std::string_view checksum);
bool is_snapshot_name(const ResourceRef& object, std::string_view name);

// The annotation of templates and pods that has the checksum of this object.
std::string checksum_annotation_key(const ResourceRef& object);

// Whether volumes or variables name the object or one of its snapshots.
bool workload_uses_object(const boost::json::value& workload, const ResourceRef& object);
bool mounts_with_sub_path(const boost::json::value& workload, const ResourceRef& object);

// The content that the pods shall get from one object.
struct PodContentRef {
  ResourceRef object;
  std::string checksum;
  bool is_in_snapshot = false, is_in_object = false;  // at least one
};

// The merge patch that gives the pods these contents; nothing if they have them. A patch prefers snapshots. But
// it restores the name of the object for a content that had it, so that the way back replaces no healthy pod.
std::optional<boost::json::object> make_template_patch(const boost::json::value& workload,
                                                       std::span<const PodContentRef> contents);

}  // namespace cc::agent
