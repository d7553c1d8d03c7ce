// The keys and values of several configs, selected and merged by the rules of the server.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "agent/config_set.h"
#include "base/result.h"
#include "documents/keys/flat_keys.h"
#include "documents/merge/merged_document.h"

namespace cc::agent {

// Refers to the ConfigSet that it was merged from, which must outlive it. Encrypted values are still markers.
struct MergedConfigs : MergedKeys {
  std::vector<MergeInput> documents{};  // the first wins
  std::vector<std::string> warnings{};  // Messages about skipped configs.
  bool has_secret_config = false;
};

using PlaceholderResolver = std::function<Result<FlatKeyValues>(const FlatKeyValues&)>;
// Returns the keys with their placeholders replaced by `resolve`. Values from configs in env format are left as is.
Result<FlatKeyValues> resolve_merged_placeholders(const MergedConfigs& merged, const PlaceholderResolver& resolve);

// Merges the selected configs; later selectors win. Consecutive prefixes act like the applications of one server
// request, whose configs are merged in the order of documents/merge/merge_order.h.
//
// A config whose format has no keys is an error if selected by address, and is skipped if matched by a prefix.
// `environment` has the names that env configs refer to and do not define.
Result<MergedConfigs> merge_configs(const ConfigSet& configs, std::span<const std::string> selectors,
                                    std::span<const std::string> profiles, EnvExpander::Lookup environment = {});

}  // namespace cc::agent
