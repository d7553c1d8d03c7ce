// The keys in which two contents differ, as Spring Boot reads them (documents/keys/flat_keys.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/types.h"

namespace cc {

struct ChangedKey {
  std::string key{};  // with the number of the document if it is not the first: "a.b (document 2)"
  std::optional<std::string> before{}, after{};  // nullopt if the key does not exist
};

// Sorted by key. Returns nullopt if one of the contents has no keys, or too many. requires: both pass check_format()
std::optional<std::vector<ChangedKey>> changed_keys(Format old_format, std::string_view before, Format new_format,
                                                    std::string_view after);

}  // namespace cc
