// Converts flat keys back to a document and replaces their placeholders, for users and scripts that read the configs
// of an application as one file.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "model/keys/flat_keys.h"

namespace cc {

// Replaces `${key}` and `${key:default}` by values. Does not change placeholders of unknown keys, and those that
// contain themselves; `\${` becomes `${`. Returns exhausted if the values would be larger than kLargestFlatKeys.
Result<FlatKeys> resolve_placeholders(const FlatKeys& keys);
// The same for one text. `find` returns null for an unknown key. `most`: the limit of the work, in bytes.
using FindKey = std::function<const FlatKey*(std::string_view key)>;
Result<std::string> resolve_placeholders_in(std::string_view text, const FindKey& find,
                                            std::size_t most = kLargestFlatKeys);
Result<std::string> resolve_placeholders_in(std::string_view text, const FlatKeys& keys);

// {"server.hosts[0]":"a"}
std::string flat_json(const FlatKeys& keys);
// Converts server.hosts[0]=a to {"server":{"hosts":["a"]}}. Keys that conflict with each other stay flat.
std::string nested_json(const FlatKeys& keys);
std::string nested_yaml(const FlatKeys& keys);

}  // namespace cc
