// For tests: the records of one node.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/service/cluster/instances.h"

namespace cc::service {

inline std::vector<Instance> instances_in(const Instances& instances, const std::string& key, bool is_prefix,
                                          Wall now) {
  std::vector<Instance> all;
  instances.visit({.key = key, .is_prefix = is_prefix}, now, [&](std::string_view, const Instance& each) {
    all.push_back(each);
    return true;
  });
  return all;
}

}  // namespace cc::service
