// Canonical texts of values. They are equal if JSON Schema treats the values as equal, such as 1 and 1.0, or objects
// with another order.
#pragma once

#include <optional>
#include <string>

#include "documents/formats/document.h"

namespace cc::schema {

// The number of a node; nullopt if it is not a number.
std::optional<double> to_number(const DocumentNode& node);
bool is_integer(const DocumentNode& node, double parsed_value);

std::string to_canonical_string(const DocumentNode& node);

// The name of a key in an object; nullopt for a list or a map as key, which is possible in YAML.
std::optional<std::string_view> key_name(const DocumentNode& key);

}  // namespace cc::schema
