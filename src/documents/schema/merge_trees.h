// Merges several YAML documents in one file. Internal to this directory.
#pragma once

#include <span>

#include "documents/formats/document.h"

namespace cc::schema {

// Merges documents that complement each other: maps are merged, and for other values the last one is used.
// requires: `trees` is not empty
const DocumentNode* merge_trees(std::span<const DocumentNode* const> trees, NodeArena& arena);

}  // namespace cc::schema
