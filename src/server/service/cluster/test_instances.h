// For tests: the instances that one node knows.
#pragma once

#include <string>
#include <vector>

#include "server/service/cluster/instances.h"

namespace cc::service {

// `start`: of their positions.
inline std::vector<MergedInstance> instances_in(const Instances& instances, const std::string& start, Wall now) {
  std::vector<MergedInstance> all;
  instances.visit(start, "", {{"", ""}}, now, [&](const InstanceRecord& each) {
    if (auto merged = merge_records({&each, 1}, {}, {.now = now})) all.push_back(*std::move(merged));
    return true;
  });
  return all;
}

}  // namespace cc::service
