// For tests: compares what two nodes serve for a config.
#pragma once

#include <cstddef>
#include <string>
#include <tuple>
#include <vector>

#include "model/gray.h"
#include "model/types.h"

namespace cc {

// Instances that differ in name, label and address, so that most rules select some of them.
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

// Names the first thing in which the releases differ, including their gray releases, or returns "" if there is none.
// A release that could not be loaded differs from all others.
inline std::string find_served_difference(const ReleasePtr& a, const ReleasePtr& b) {
  if (!a || !b) return a == b ? "" : "only one exists";
  if (a->load_error || b->load_error) return (a->load_error ? a : b)->load_error->message;
  if (static_cast<const ReleaseInfo&>(*a) != static_cast<const ReleaseInfo&>(*b)) return "their ReleaseInfo";
  if (a->content.unchecked_bytes() != b->content.unchecked_bytes()) return "their contents";
  const auto attributes = [](const Release& release) {
    return std::tie(release.address, release.etag, release.create_revision, release.consul_flags, release.gray_name);
  };
  if (attributes(*a) != attributes(*b)) return "address, etag, create_revision, consul_flags or gray_name";
  if (const std::string found = find_served_difference(a->revealed_copy, b->revealed_copy); !found.empty())
    return "revealed copies: " + found;
  const GrayReleases *const gray_a = a->gray_releases.get(), *const gray_b = b->gray_releases.get();
  if (gray_a == nullptr || gray_b == nullptr) return gray_a == gray_b ? "" : "only one has gray releases";
  if (gray_a->contents().size() != gray_b->contents().size()) return "the number of gray releases";
  if (gray_a->last_change_revision() != gray_b->last_change_revision()) return "the last change of a gray release";
  for (std::size_t i = 0; i < gray_a->contents().size(); ++i) {
    if (const std::string found = find_served_difference(gray_a->contents()[i], gray_b->contents()[i]); !found.empty())
      return "gray release " + gray_a->contents()[i]->gray_name + ": " + found;
  }
  for (const InstanceIdentity& instance : sample_instances()) {
    if (gray_a->select_release(a, instance)->etag != gray_b->select_release(b, instance)->etag)
      return "the release for " + to_string(instance.ip);
  }
  return "";
}

}  // namespace cc
