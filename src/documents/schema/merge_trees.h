// Merges several YAML documents in one file. Internal to this directory.
#pragma once

#include <span>

#include "documents/keys/tree_node.h"

namespace cc::schema {

// Merges documents that complement each other: maps are merged, and for other values the last one is used.
// requires: `trees` is not empty
TreeNodePtr merge_trees(std::span<const TreeNodePtr> trees);

}  // namespace cc::schema
