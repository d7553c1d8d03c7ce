// The types that a text can have in a properties file, where every value is a text. Internal to this directory.
#pragma once

#include <vector>

#include "documents/formats/document.h"

namespace cc::schema {

// The possible typed values of a text: first the type that it looks like, then the types to which Spring Boot can
// convert it.
std::vector<DocumentNode> possible_coercions(const DocumentNode& string_node, NodeArena& arena);

}  // namespace cc::schema
