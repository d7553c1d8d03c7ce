#include "importers/migration/source_environment.h"

#include <memory>
#include <utility>

#include "importers/nacos_client.h"
#include "model/migration.h"

namespace cc::importers {
namespace {

Result<SourceEnvironment> list_apollo(const SourceOptions& options) {
  TRY(ApolloClient server, ApolloClient::connect(options));
  SourceEnvironment result;
  TRY(result.apollo_applications, server.list_applications());
  result.configs = to_source_configs(result.apollo_applications, options.target.shared_application);
  bool is_any_open = false;
  result.needs_credential = result.apollo_applications.empty();
  for (const ApolloApplication& entry : result.apollo_applications) {
    TRY(result.auth_by_application[entry.id], server.fetch_client_auth(entry.id));
    is_any_open = is_any_open || !result.auth_by_application[entry.id].needs_credential;
    result.needs_credential = result.needs_credential || result.auth_by_application[entry.id].needs_credential;
  }
  result.auth_by_application[options.target.shared_application] = {.needs_credential = !is_any_open};
  result.fetch_configs = [shared = std::make_shared<ApolloClient>(std::move(server))](
                             std::span<SourceConfig> configs, const NeedsHistoryPredicate& needs_history) {
    return shared->fetch_configs(configs, needs_history);
  };
  return result;
}

Result<SourceEnvironment> list_nacos(const MigrationPlan& plan, const SourceOptions& options,
                                     const std::string& client_namespace, const NameMappings& mappings) {
  const std::string& id = options.environment;
  TRY(NacosClient server, NacosClient::connect(options));
  TRY(const std::vector<NacosConfigId> names, server.list_configs(id));
  SourceEnvironment result;
  for (const NacosConfigId& entry : names) {
    const ConfigAddress address = mappings.resolve_nacos_address(client_namespace, entry.group, entry.data_id);
    result.configs.push_back({.source_name = entry.qualified_name(),
                              .application = address.application,
                              .cluster = address.cluster,
                              .name = address.name});
  }
  TRY(const bool is_open,
      server.allows_anonymous_read(names.empty() ? NacosConfigId{id, "DEFAULT_GROUP", "none"} : names.front()));
  result.needs_credential = !is_open;
  for (const auto& [application, planned] : plan.applications)
    result.auth_by_application[application].needs_credential = !is_open;
  result.fetch_configs = [id, shared = std::make_shared<NacosClient>(std::move(server))](
                             std::span<SourceConfig> configs, const NeedsHistoryPredicate& needs_history) {
    return shared->fetch_configs(id, configs, needs_history);
  };
  return result;
}

}  // namespace

std::string make_source_id(const MigrationPlan& plan, const std::string& environment_name) {
  const std::string& part =
      plan.kind == SourceKind::nacos ? plan.environments.at(environment_name).nacos_namespace : environment_name;
  const bool is_unnamed = plan.kind == SourceKind::apollo && environment_name == kUnnamedEnvironment;
  return make_migration_source(product_name(plan.kind), is_unnamed ? std::string_view() : part, plan.name);
}

SourceOptions make_source_options(const MigrationPlan& plan, const std::string& environment_name,
                                  SourceOptions base_options) {
  const PlannedEnvironment& environment = plan.environments.at(environment_name);
  const std::string& apollo_url =
      environment.admin_service_url.empty() ? environment.config_service_url : environment.admin_service_url;
  base_options.url = plan.kind == SourceKind::nacos ? plan.server_url : apollo_url;
  base_options.environment = environment.nacos_namespace;
  base_options.target.environment = environment.target;
  base_options.target.shared_application = plan.shared_application;
  return base_options;
}

Result<SourceEnvironment> fetch_source_environment(const MigrationPlan& plan, const std::string& environment_name,
                                                   const SourceOptions& base_options, const NameMappings& mappings) {
  const SourceOptions options = make_source_options(plan, environment_name, base_options);
  return plan.kind == SourceKind::apollo
             ? list_apollo(options)
             : list_nacos(plan, options, plan.environments.at(environment_name).client_namespace(), mappings);
}

}  // namespace cc::importers
