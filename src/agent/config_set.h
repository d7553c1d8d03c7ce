// The configs that a program reads: their names and their content.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "agent/server_pool.h"
#include "api_client/watch.h"
#include "base/result.h"
#include "model/types.h"

namespace cc::agent {

struct FetchedConfig {
  std::string address;
  ConfigFormat format = ConfigFormat::text;
  Revision revision = 0;
  ReleaseNumber release_number = 0;
  bool is_secret = false;
  std::string content;
  bool operator==(const FetchedConfig&) const = default;
};

struct ConfigSet {
  api_client::WatchPosition position{};
  bool is_timeline_confirmed = false;  // True if a fresh server confirmed it; false if loaded from disk.
  std::map<std::string, FetchedConfig, std::less<>> by_address;
};

// A selector is either a config address or an address prefix, which ends in '/' ("dev/shop/default/").
bool is_prefix_selector(std::string_view selector);
Result<> validate_selector(std::string_view selector);

// Returns pointers to the matching configs in selector order, sorted by address within a prefix. A config that matches
// several selectors takes the position of the last.
std::vector<const FetchedConfig*> select_configs(const ConfigSet& configs, std::span<const std::string> selectors);

// Fetches the configs that match `selectors`, omitting missing ones. Blocks. `known_configs` is the result of an
// earlier fetch, or empty. It serves as the base for deltas, and the result is no older than it (see
// api_client/watch.h).
Result<ConfigSet> fetch_configs(ServerPool& servers, std::span<const std::string> selectors,
                                const ConfigSet& known_configs);
// Blocks for up to a minute until `known_configs` is out of date, and returns the current configs.
Result<ConfigSet> wait_for_change(ServerPool& servers, std::span<const std::string> selectors,
                                  const ConfigSet& known_configs);

}  // namespace cc::agent
