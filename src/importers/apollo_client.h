// The admin service of a running Apollo, which serves one environment.
#pragma once

#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/value.hpp>

#include "base/result.h"
#include "documents/import/apollo_items.h"
#include "importers/source.h"
#include "importers/source_client.h"

namespace cc::importers {

struct ApolloNamespace {
  std::string cluster, name, description;
  bool is_properties = true;
  bool is_public = false;  // false in an application that only overrides keys of it

  std::string config_name() const { return is_properties ? name + ".properties" : name; }
};

struct ApolloApplication {
  std::string id, name, owner, department_id, department;
  std::map<std::string, std::string> cluster_descriptions{};  // Keyed by cluster name.
  std::vector<ApolloNamespace> namespaces{};
};

// How the clients of an application authenticate.
struct ClientAuthInfo {
  bool needs_credential = true;
  std::map<std::string, std::string> secrets_by_key_id{};  // Apollo's valid access keys.
};

class ApolloClient {
 public:
  // SourceOptions::url is either the admin service or a config service through which to discover it.
  static Result<ApolloClient> connect(const SourceOptions& options);

  Result<std::vector<ApolloApplication>> list_applications();
  Result<ClientAuthInfo> fetch_client_auth(const std::string& application);
  // Fills in the contents of configs created by to_source_config().
  Result<> fetch_configs(std::span<SourceConfig> configs, const NeedsHistoryPredicate& needs_history) const;

 private:
  explicit ApolloClient(SourceClient client) : client_(std::move(client)) {}
  SourceClient client_;
};

// `definition` has the format, the comment and isPublic. Without a format, the name decides.
ApolloNamespace parse_apollo_namespace(std::string cluster, std::string name, const boost::json::value& definition);
// Returns a config with only its names and description set.
SourceConfig to_source_config(const std::string& application, const ApolloNamespace& ns,
                              const std::string& shared_application);
std::vector<SourceConfig> to_source_configs(const std::vector<ApolloApplication>& applications,
                                            const std::string& shared_application);
// Sets content, release and draft. `release` is null if there is none.
void fill_from_apollo_release(SourceConfig& config, const std::vector<ApolloItem>& items,
                              const boost::json::value& release);
// Returns null on 404, and on the empty body that Apollo sends for a missing object.
Result<boost::json::value> fetch_apollo_json(SourceClient& client, const std::string& path);
// Returns null if the namespace was never released. Fails if the response is no release.
Result<boost::json::value> fetch_latest_release(SourceClient& client, const std::string& namespace_path);

}  // namespace cc::importers
