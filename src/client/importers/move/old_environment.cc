#include "client/importers/move/old_environment.h"

#include <memory>
#include <utility>

#include "client/importers/nacos_server.h"

namespace cc::importers {
namespace {

Result<OldEnvironment> list_apollo(const std::string& name, const Options& options) {
  TRY(ApolloServer server, ApolloServer::connect(options));
  OldEnvironment old{.source = name == kUnnamedEnvironment ? "apollo" : "apollo:" + name};
  TRY(old.apollo_applications, server.applications());
  old.configs = configs_of(old.apollo_applications, options.target.shared_application);
  bool is_any_open = false;
  for (const ApolloApplication& each : old.apollo_applications) {
    TRY(old.access[each.id], server.access_of(each.id));
    is_any_open = is_any_open || !old.access[each.id].needs_credential;
  }
  old.access[options.target.shared_application] = {.needs_credential = !is_any_open};
  old.read = [shared = std::make_shared<ApolloServer>(std::move(server))](std::span<Config> configs,
                                                                          const NeedsHistory& needs_history) {
    return shared->read(configs, needs_history);
  };
  return old;
}

Result<OldEnvironment> list_nacos(const MovePlan& plan, const Options& options, const NameMappings& mappings) {
  const std::string& id = options.environment;
  TRY(NacosServer server, NacosServer::connect(options));
  TRY(const std::vector<NacosName> names, server.list(id));
  OldEnvironment old{.source = "nacos:" + id};
  for (const NacosName& each : names) {
    const ConfigKey key = mappings.key_of_nacos(id, each.group, each.data_id);
    old.configs.push_back(
        {.source = each.source(), .application = key.application, .cluster = key.cluster, .name = key.name});
  }
  if (!names.empty()) {
    TRY(const bool is_open, server.serves_without_login(names.front()));
    for (const auto& [application, planned] : plan.applications)
      old.access[application].needs_credential = !is_open;
  }
  old.read = [id, shared = std::make_shared<NacosServer>(std::move(server))](std::span<Config> configs,
                                                                             const NeedsHistory& needs_history) {
    return shared->read(id, configs, needs_history);
  };
  return old;
}

}  // namespace

Options options_for(const MovePlan& plan, const std::string& name, Options credentials) {
  const PlannedEnvironment& environment = plan.environments.at(name);
  const std::string& of_apollo =
      environment.admin_service.empty() ? environment.config_service : environment.admin_service;
  credentials.url = plan.kind == Kind::nacos ? plan.server : of_apollo;
  credentials.environment = environment.nacos_namespace;
  credentials.target.environment = environment.to;
  credentials.target.shared_application = plan.shared_application;
  return credentials;
}

Result<OldEnvironment> list_environment(const MovePlan& plan, const std::string& name, const Options& credentials,
                                        const NameMappings& mappings) {
  const Options options = options_for(plan, name, credentials);
  return plan.kind == Kind::apollo ? list_apollo(name, options) : list_nacos(plan, options, mappings);
}

}  // namespace cc::importers
