// A running Nacos 1, 2 or 3. The ID of its default namespace is "public" here, in all versions.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "client/importers/server.h"
#include "client/importers/source.h"

namespace cc::importers {

// Adds /nacos to a URL without a path, and logs in if the options have a user.
Result<Server> connect_to_nacos(const Options& options);

struct NacosNamespace {
  std::string id, name, description{};
  bool has_configs = true;
};

struct NacosName {
  std::string namespace_id, group, data_id;
  std::string app_name{};

  std::string source() const { return group + "/" + data_id; }
};
// The parts of Config::source.
std::string_view group_of(const Config& config);
std::string_view data_id_of(const Config& config);

struct NacosPermission {
  std::string role;
  std::string resource;  // "NAMESPACE:GROUP:config/DATA_ID", with wildcards
  std::string action;    // "r", "w" or "rw"
};

struct NacosAccounts {
  std::map<std::string, std::string> password_hashes;    // by user
  std::map<std::string, std::set<std::string>> members;  // by role
  std::vector<NacosPermission> permissions;
};

class NacosServer {
 public:
  static Result<NacosServer> connect(const Options& options);

  // Those that were created. Nacos stores configs under any ID.
  const std::vector<NacosNamespace>& namespaces() const { return namespaces_; }
  // The ID as this version takes it.
  std::string tenant_of(const std::string& id) const;

  // "*": of all namespaces, also of those that were never created.
  Result<std::vector<NacosName>> list(const std::string& namespace_id);
  // Completes configs that have their source. One that was deleted meanwhile is not released.
  Result<> read(const std::string& namespace_id, std::span<Config> configs, const NeedsHistory& needs_history) const;
  // Whether a client without a login gets this config.
  Result<bool> serves_without_login(const NacosName& name);
  Result<NacosAccounts> accounts();

 private:
  NacosServer(Server server, Server anonymous) : server_(std::move(server)), anonymous_(std::move(anonymous)) {}

  Server server_, anonymous_;
  bool is_nacos_3_ = false;
  std::vector<NacosNamespace> namespaces_;
};

}  // namespace cc::importers
