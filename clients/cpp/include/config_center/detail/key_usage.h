// Not part of the API.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

namespace config_center::detail {

// Holds what a decoder has found out about the keys of one snapshot and the members of the type.
struct KeyUsage {
  std::set<std::string> unused;              // The keys that no member takes, such as "replicas[0].port".
  std::set<std::string> unused_pointers;     // Their JSON Pointers in the snapshot. Different keys can have one name.
  std::map<std::string, std::string> taken;  // The key of each member that has one, by the member's JSON Pointer.
  std::set<std::string> missing;             // The JSON Pointers of the members without a key.
};

// Returns the reason of a refusal if a member has lost its key while a new unused key has appeared, or else "".
std::string find_misspelling(const KeyUsage& applied, const KeyUsage& next);

// Returns whether one of the values at these JSON Pointers is neither an unused key nor below one.
bool takes_any(const KeyUsage& keys, const std::vector<std::string>& pointers);

// Returns the JSON Pointers of the unused keys that are or contain one of these values.
std::vector<std::string> unused_keys_with(const KeyUsage& keys, const std::vector<std::string>& pointers);

// Returns the body of a snapshot without the values at these JSON Pointers. An item of a list becomes null.
std::string without_values(const std::string& body, const std::vector<std::string>& pointers);

// Turns "replicas[0].port" into "replicas[].port", which stands for this key in any item of the list.
std::string without_indexes(const std::string& key);

}  // namespace config_center::detail
