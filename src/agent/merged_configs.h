// The keys and values of several configs, selected and merged by the rules of the server.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "agent/config_set.h"
#include "base/result.h"
#include "documents/keys/env_keys.h"
#include "documents/keys/flat_keys.h"
#include "documents/merge/merged_document.h"

namespace cc::agent {

// Valid while the configs exist.
struct MergedConfigs {
  FlatKeyValues keys;                 // placeholders are not replaced
  std::vector<MergeInput> documents;  // the first wins
  std::vector<std::string> warnings;  // sentences about configs that are left out
  KeyNames env_keys{};                // the keys whose values come from the format env
};

using PlaceholderResolver = std::function<Result<FlatKeyValues>(const FlatKeyValues&)>;
// The keys after `resolve` has replaced their placeholders. Values of the format env have none.
Result<FlatKeyValues> resolve_merged_keys(const MergedConfigs& merged, const PlaceholderResolver& resolve);

// A later name wins. Prefixes that follow each other are like the applications of one request to the server: their
// `application` configs are selected by select_sources(). The other configs of a prefix have a lower precedence than
// its `application` configs. NAME-PROFILE.yml is left out if that profile is not active, and NAME is `application`, or
// there are `profiles` and another config with that NAME.
//
// A format without keys is an error if the config is named by its key. Such configs are skipped if they match a prefix.
Result<MergedConfigs> merge_configs(const ConfigSet& configs, std::span<const std::string> selectors,
                                    std::span<const std::string> profiles);

}  // namespace cc::agent
