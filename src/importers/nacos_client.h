// A client for Nacos 1, 2 and 3. It uses "public" as the ID of the default namespace in all versions.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "importers/source.h"
#include "importers/source_client.h"

namespace cc::importers {

// Adds /nacos to a URL without a path, and logs in if the options have a user.
Result<SourceClient> connect_to_nacos(const SourceOptions& options);

struct NacosNamespace {
  std::string id, name, description{};
  bool has_configs = true;
};

struct NacosConfigId {
  std::string namespace_id, group, data_id;
  std::string app_name{};

  std::string qualified_name() const { return group + "/" + data_id; }
};
// The parts of SourceConfig::qualified_name.
std::string_view nacos_group(const SourceConfig& config);
std::string_view nacos_data_id(const SourceConfig& config);

struct NacosPermission {
  std::string role;
  std::string resource;  // "NAMESPACE:GROUP:config/DATA_ID", with wildcards
  std::string action;    // "r", "w" or "rw"
};

struct NacosAccounts {
  std::map<std::string, std::string> password_hashes;  // by user
  std::map<std::string, std::set<std::string>> members_by_role;
  std::vector<NacosPermission> permissions;

  // Nacos calls a user of LDAP `LDAP_name`. The prefix stays if another user has that name.
  std::string name_here(const std::string& user) const;
  // Returns a short digest of the user's permissions, which shows whether they have changed.
  std::string digest_permissions(const std::string& user) const;
};

class NacosClient {
 public:
  static Result<NacosClient> connect(const SourceOptions& options);

  // Returns the explicitly created namespaces. Nacos also stores configs under IDs that were never created.
  const std::vector<NacosNamespace>& namespaces() const { return namespaces_; }
  // Converts a namespace ID to the form that this Nacos version expects.
  std::string to_tenant(const std::string& namespace_id) const;

  // Pass "*" to list all namespaces, including those that were never created.
  Result<std::vector<NacosConfigId>> list_configs(const std::string& namespace_id);
  // Fills in configs whose `qualified_name` is set. A config deleted since it was listed is marked as not released.
  Result<> fetch_configs(const std::string& namespace_id, std::span<SourceConfig> configs,
                         const NeedsHistoryPredicate& needs_history);
  // The config need not exist.
  Result<bool> allows_anonymous_read(const NacosConfigId& config_id);
  Result<NacosAccounts> fetch_accounts();

 private:
  NacosClient(SourceClient server, SourceClient anonymous)
      : client_(std::move(server)), anonymous_client_(std::move(anonymous)) {}

  // Returns the time of the oldest row that it finds in the histories of the namespace. Nacos deletes rows by age, so
  // no change since then is missing.
  Result<Timestamp> find_history_start(const std::string& namespace_id);

  SourceClient client_, anonymous_client_;
  std::map<std::string, Timestamp> history_starts_;  // by namespace
  bool is_v3_ = false;
  std::vector<NacosNamespace> namespaces_;
};

}  // namespace cc::importers
