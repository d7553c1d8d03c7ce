// For tests: the instances that one node knows.
#pragma once

#include <string>
#include <vector>

#include "server/service/instances/instance_registry.h"

namespace cc::service {

// Returns the instances whose record keys start with `prefix`.
inline std::vector<MergedInstance> list_local_instances(const InstanceRegistry& instances, const std::string& prefix,
                                                        Timestamp now) {
  std::vector<MergedInstance> result;
  instances.visit_records(prefix, "", {{"", ""}}, now, [&](const InstanceRecord& record) {
    if (auto merged = merge_instance_records({&record, 1}, {}, {.now = now})) result.push_back(*std::move(merged));
    return true;
  });
  return result;
}

}  // namespace cc::service
