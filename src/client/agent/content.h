// Makes the content of a file from configs.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "client/agent/configs.h"
#include "client/agent/merged_configs.h"
#include "client/agent/settings.h"
#include "documents/keys/flat_keys.h"

namespace cc::agent {

struct ContentRules {
  std::vector<std::string> profiles;
  ResolveKeys resolve;                           // replaces placeholders
  std::function<void(const std::string&)> warn;  // about configs and keys that are left out
};

// Returns not_found if a config of `names` does not exist, or if they select none.
Result<> check_configs_exist(const std::vector<std::string>& names, const Configs& configs);

Result<std::string> content_of(const ContentSettings& settings, const Configs& configs, const ContentRules& rules);

}  // namespace cc::agent
