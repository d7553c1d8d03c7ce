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
  Format format = Format::text;
  Revision revision = 0;
  ReleaseNumber release_number = 0;
  bool is_secret = false;
  std::string content;
  bool operator==(const FetchedConfig&) const = default;
};

struct ConfigSet {
  api_client::WatchPosition position{};
  bool is_timeline_confirmed = false;  // by a server that was not stale; false for the last copy
  std::map<std::string, FetchedConfig, std::less<>> by_address;
};

// Whether a name is a key prefix, which ends in '/' ("dev/shop/default/"), and not a config key.
bool is_prefix_selector(std::string_view selector);
Result<> validate_selector(std::string_view selector);

// The configs of `selectors` in this order; those of a prefix are sorted by key. A config that matches several names is
// at the position of the last one.
std::vector<const FetchedConfig*> select_configs(const ConfigSet& configs, std::span<const std::string> selectors);

// Reads all of `selectors`. Missing configs are not in the result. `known`: the result of an earlier read, or nothing.
// The result is not older than that (api_client/watch.h), and only differences from it need to be sent.
Result<ConfigSet> fetch_configs(ServerPool& servers, std::span<const std::string> selectors, const ConfigSet& known);
// Waits for a change of `known`, for at most a minute, and returns the configs after it.
Result<ConfigSet> wait_for_change(ServerPool& servers, std::span<const std::string> selectors, const ConfigSet& known);

}  // namespace cc::agent
