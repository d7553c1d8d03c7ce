// For tests: compares what two nodes serve for a config.
#pragma once

#include <cstddef>
#include <string>
#include <tuple>
#include <vector>

#include "model/changes/overlay.h"
#include "model/types.h"

namespace cc {

// Instances that differ in name, label and address, so that most audiences select some of them.
inline const std::vector<InstanceIdentity>& sample_instances() {
  static const std::vector<InstanceIdentity> kInstances = [] {
    std::vector<InstanceIdentity> instances;
    for (int i = 0; i < 24; ++i) {
      const std::string number = std::to_string(i);
      instances.push_back(make_instance_identity("shop-" + number, i % 3 == 0 ? "canary" : "", "10.0.0." + number));
    }
    return instances;
  }();
  return kInstances;
}

// Names the first thing in which the releases differ, including their overlays, or returns "" if there is none.
// A release that could not be loaded differs from all others.
inline std::string find_served_difference(const ReleasePtr& a, const ReleasePtr& b) {
  if (!a || !b) return a == b ? "" : "only one exists";
  if (a->load_error || b->load_error) return (a->load_error ? a : b)->load_error->message;
  if (static_cast<const ReleaseInfo&>(*a) != static_cast<const ReleaseInfo&>(*b)) return "their ReleaseInfo";
  if (a->content.unchecked_bytes() != b->content.unchecked_bytes()) return "their contents";
  const auto attributes = [](const Release& release) {
    return std::tie(release.address, release.etag, release.create_revision, release.consul_flags, release.is_candidate,
                    release.change_name);
  };
  if (attributes(*a) != attributes(*b)) return "address, etag, create_revision, consul_flags or their change";
  if (const std::string found = find_served_difference(a->revealed_copy, b->revealed_copy); !found.empty())
    return "revealed copies: " + found;
  if (!a->overlay || !b->overlay) return a->overlay == b->overlay ? "" : "only one has an overlay";
  const Overlay &first = *a->overlay, &second = *b->overlay;
  if (first.changes() != second.changes()) return "the changes in progress";
  if (first.last_change_revision() != second.last_change_revision()) return "the revision of the overlay";
  for (const ChangeNumber change : first.changes()) {
    if (const std::string found = find_served_difference(first.find(change), second.find(change)); !found.empty())
      return "change " + std::to_string(change) + ": " + found;
  }
  for (const InstanceIdentity& instance : sample_instances()) {
    if (first.select_release(a, instance)->etag != second.select_release(b, instance)->etag)
      return "the release for " + to_string(instance.ip);
  }
  return "";
}

}  // namespace cc
