// The part of order_configs() for an application with a declaration. Internal to this directory.
#pragma once

#include <span>
#include <string>

#include "documents/merge/merge_order.h"

namespace cc {

// REQUIRES: The query has a declaration with patterns, and is not explicit.
MergeOrder order_declared_configs(const MergeOrderQuery& query, std::span<const std::string> active_profiles);

}  // namespace cc
