// The items of an Apollo namespace as the text of a config. Apollo's portal (since version 2) exports them as JSON, and
// its services return the same JSON.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc {

struct ApolloItem {
  std::string key;      // empty for a comment line or a blank line
  std::string value;    // unescaped, as the application reads it
  std::string comment;  // for a comment line: the whole line
};

// A file in the format of java.util.Properties: the items in their order, each after its comment.
std::string apollo_items_to_properties(const std::vector<ApolloItem>& items);

// The keys and values of a release in their order, which applications can rely on, with the comments of the `edited`
// items. These can have other keys and another order.
std::vector<ApolloItem> merge_apollo_comments(const std::vector<ApolloItem>& edited,
                                              const std::vector<ApolloItem>& released);

// Parses [{"key":"a","value":"1","comment":"","lineNum":1}, …], sorted by lineNum. nullopt if the text does not have
// this form.
std::optional<std::vector<ApolloItem>> parse_apollo_items(std::string_view json);

// Converts a file exported by Apollo's portal to the content of a config. Namespaces of properties are built from their
// items; a namespace of another format has a single item, `content`. A file without items comes from Apollo 1 and is
// returned unchanged.
std::string convert_apollo_export(std::string_view file_name, std::string content);

}  // namespace cc
