// The configs that a program reads: their names and their content.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "agent/server_pool.h"
#include "api_client/watch.h"
#include "base/result.h"
#include "documents/merge/decrypted_values.h"
#include "model/types.h"

namespace cc::agent {

// Why the secrets of a config are missing: the caller may not see them, or the copy on disk does not have them.
struct MissingSecrets {
  Error error;
  bool operator==(const MissingSecrets& other) const { return error.reason == other.error.reason; }
};

struct FetchedConfig {
  std::string address;
  ConfigFormat format = ConfigFormat::text;
  Revision revision = 0;
  ReleaseNumber release_number = 0;
  bool is_secret = false;           // True if the whole config is secret.
  std::string content;              // With its values decrypted. Empty if its secrets are missing.
  std::string encrypted_content{};  // With the markers of its encrypted values. Empty if it has none.
  DecryptedValues decrypted_values{};
  std::optional<MissingSecrets> missing_secrets{};

  bool has_secrets() const { return is_secret || !encrypted_content.empty(); }
  // Returns the content to merge: see documents/merge/decrypted_values.h.
  const std::string& content_with_markers() const { return encrypted_content.empty() ? content : encrypted_content; }
  bool operator==(const FetchedConfig&) const = default;
};

struct ConfigSet {
  api_client::WatchPosition position{};
  bool is_timeline_confirmed = false;  // True if a fresh server confirmed it; false if loaded from disk.
  std::map<std::string, FetchedConfig, std::less<>> by_address;
  // For application selectors. Empty if there is no shared application, or the caller may not read it.
  std::string shared_application{};
};

// Fails with the reason if the secrets of a config are missing.
Result<> check_secrets_are_present(const ConfigSet& configs);
// Returns the decrypted values of all configs.
DecryptedValues collect_decrypted_values(const ConfigSet& configs);
// Returns `copy` with those of its missing secrets that `current` still has.
ConfigSet fill_in_secrets(ConfigSet copy, const ConfigSet& current);

// A selector is a config address, an address prefix, which ends in '/' ("dev/shop/default/"), or an application in a
// cluster ("dev/shop/default"), which stands for all that the server merges for it.
bool is_prefix_selector(std::string_view selector);
bool is_application_selector(std::string_view selector);
// Accepts a config address or a prefix.
Result<> validate_selector(std::string_view selector);
// Returns the prefixes in which `application` has its configs for an application selector: that of the cluster, and
// then that of `default`. Returns none for an empty name.
std::vector<std::string> list_cluster_prefixes(std::string_view selector, std::string_view application);

// Returns pointers to the matching configs in selector order, sorted by address within a prefix. A config that matches
// several selectors takes the position of the last.
std::vector<const FetchedConfig*> select_configs(const ConfigSet& configs, std::span<const std::string> selectors);

// Fetches the configs that match `selectors`, omitting missing ones. Blocks. `known_configs` is the result of an
// earlier fetch, or empty. It serves as the base for deltas, and the result is no older than it (see
// api_client/watch.h). Secrets that the caller may not see are missing from the result.
Result<ConfigSet> fetch_configs(ServerPool& servers, std::span<const std::string> selectors,
                                const ConfigSet& known_configs);
// Blocks for up to a minute until `known_configs` is out of date, and returns the current configs.
Result<ConfigSet> wait_for_change(ServerPool& servers, std::span<const std::string> selectors,
                                  const ConfigSet& known_configs);

}  // namespace cc::agent
