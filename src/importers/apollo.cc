// Reads configs of Apollo: from an export of its portal, the admin service, or the portal's Open API. A running server
// provides the releases. An export contains only the items.
#include <algorithm>
#include <map>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "documents/import/apollo_items.h"
#include "importers/apollo_client.h"
#include "importers/errors.h"
#include "importers/source.h"
#include "importers/source_client.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

// For unselected applications, only public namespaces are kept, because the selected ones may read them.
Result<ImportedConfigs> read_admin_service(const SourceOptions& options) {
  TRY(ApolloClient server, ApolloClient::connect(options));
  TRY(const std::vector<ApolloApplication> applications, server.list_applications());
  ImportedConfigs result;
  result.configs = to_source_configs(applications, options.target.shared_application);
  std::erase_if(result.configs, [&](const SourceConfig& config) {
    return config.application != options.target.shared_application && !options.selects_application(config.application);
  });
  TRYV(server.fetch_configs(result.configs, [&](const SourceConfig&) { return options.include_history; }));
  return result;
}

// The Open API of the portal, which knows all environments, but has no histories.
class OpenApiReader {
 public:
  OpenApiReader(SourceClient server, const SourceOptions& options) : server_(std::move(server)), options_(options) {}

  Result<ImportedConfigs> read(const json::array& applications) && {
    std::map<std::string, std::vector<std::pair<std::string, std::string>>> clusters;  // by environment
    for (const json::value& entry : applications) {
      const std::string application = string_field(entry, "appId");
      const std::string path = fmt::format("/openapi/v1/apps/{}/envclusters", percent_encode(application));
      TRY(const json::value environments, get(path));
      for (const json::value& environment : array_or_empty(environments)) {
        for (const json::value& cluster : array_or_empty(environment, "clusters")) {
          if (!cluster.is_string()) return fail(errors::ImportResponseUnexpected{.url = path});
          clusters[string_field(environment, "env")].emplace_back(application, std::string(cluster.get_string()));
        }
      }
    }
    if (clusters.empty()) return ImportedConfigs();
    TRY(result_.source_environment, select_environment(clusters));
    for (const auto& [application, cluster] : clusters[result_.source_environment])
      TRYV(read_cluster(application, cluster));
    TRYV(drop_ambiguous_namespaces());
    return std::move(result_);
  }

 private:
  Result<json::value> get(const std::string& path) { return server_.get_json(path, errors::ApolloAccessAdvice{}); }

  template <class Map>
  Result<std::string> select_environment(const Map& environments) const {
    const std::string& requested = options_.environment.empty() ? options_.target.environment : options_.environment;
    std::vector<std::string> names;
    for (const auto& [name, clusters] : environments) {
      if (equals_ignore_case(name, requested)) return name;
      names.push_back(name);
    }
    if (names.size() == 1 && options_.environment.empty()) return names.front();
    return fail(
        errors::ApolloEnvironmentNotFound{.names = escape_unprintable(fmt::format("{}", fmt::join(names, ", ")), 300),
                                          .name = escape_unprintable(requested)});
  }

  Result<> read_cluster(const std::string& application, const std::string& cluster) {
    const std::string base =
        fmt::format("/openapi/v1/envs/{}/apps/{}/clusters/{}/namespaces", percent_encode(result_.source_environment),
                    percent_encode(application), percent_encode(cluster));
    TRY(const json::value namespaces, get(base));
    for (const json::value& entry : array_or_empty(namespaces)) {
      const ApolloNamespace ns = parse_apollo_namespace(cluster, string_field(entry, "namespaceName"), entry);
      if (!ns.is_public && !options_.selects_application(application)) continue;
      if (ns.is_public) holders_[ns.name].insert(application);
      std::vector<ApolloItem> items;
      for (const json::value& item : array_or_empty(entry, "items"))
        items.push_back({string_field(item, "key"), string_field(item, "value"), string_field(item, "comment")});
      const std::string path = fmt::format("{}/{}", base, percent_encode(ns.name));
      SourceConfig config = to_source_config(application, ns, options_.target.shared_application);
      TRY(const json::value release, fetch_latest_release(server_, path));
      fill_from_apollo_release(config, items, release);
      TRY(const json::value branch, fetch_apollo_json(server_, path + "/branches"));
      if (branch.is_object()) config.unsupported_features.emplace_back(errors::ImportGrayFromPortal{});
      result_.configs.push_back(std::move(config));
    }
    return {};
  }

  // The portal also marks a namespace as public in applications that only override some keys. So its owner is known
  // only if no other application has it, selected or not. Removes the others, unless a selected application has them.
  Result<> drop_ambiguous_namespaces() {
    for (const auto& [name, applications] : holders_) {
      if (applications.size() < 2) continue;
      if (std::ranges::any_of(applications, [&](const std::string& application) {
            return options_.selects_application(application);
          })) {
        return fail(errors::ApolloNamespaceAmbiguous{
            .name = escape_unprintable(name),
            .applications = escape_unprintable(fmt::format("{}", fmt::join(applications, ", ")), 200)});
      }
      result_.notes.emplace_back(errors::ImportNotePublicNamespace{.name = escape_unprintable(name)});
      std::erase_if(result_.configs, [&](const SourceConfig& config) {
        return config.application == options_.target.shared_application && config.source_name.ends_with("+" + name);
      });
    }
    return {};
  }

  SourceClient server_;
  const SourceOptions& options_;
  ImportedConfigs result_;
  std::map<std::string, std::set<std::string>> holders_;  // the applications that have each public namespace
};

Result<ImportedConfigs> read_apollo_server(const SourceOptions& options) {
  TRY(SourceClient server, SourceClient::create(options.url, options.ca_file));
  if (!options.token.empty()) server.add_header("Authorization", options.token);
  TRY(const http::ClientResponse portal, server.send("GET", "/openapi/v1/apps"));
  if (portal.status == 401 || portal.status == 403 || portal.status == 302)
    return fail(server.response_error("/openapi/v1/apps", portal, errors::ApolloAccessAdvice{}));
  const json::value applications = parse_json_or_null(portal.body);
  if (portal.status != 200 || !applications.is_array()) return read_admin_service(options);
  return OpenApiReader(std::move(server), options).read(applications.get_array());
}

Result<ImportedConfigs> read_apollo_export(const SourceOptions& options, std::vector<ZipEntry> files) {
  ExportManifest manifest;
  ImportTarget target{.environment = options.environment.empty() ? options.target.environment : options.environment,
                      .shared_application = options.target.shared_application};
  const std::map<std::string, std::string> owners = find_apollo_public_namespace_owners(files);
  TRY(const std::string product, convert_third_party_export(files, manifest, target));
  if (product != "Apollo") {
    return fail(errors::NotApolloExport{});
  }
  ImportedConfigs result;
  for (ZipEntry& file : files) {
    const std::size_t first = file.name.find('/'), second = file.name.find('/', first + 1);
    if (second == std::string::npos) continue;
    SourceConfig config{.application = file.name.substr(0, first),
                        .cluster = file.name.substr(first + 1, second - first - 1),
                        .name = file.name.substr(second + 1),
                        .content = std::move(file.content),
                        .declared_type = std::string(kApolloNamespaceConfigType)};
    const auto owner = config.application == target.shared_application ? owners.find(config.name) : owners.end();
    config.source_name = fmt::format("{}+{}+{}", owner != owners.end() ? owner->second : config.application,
                                     config.cluster, config.name);
    fall_back_to_text_if_invalid(config, result.notes);
    result.configs.push_back(std::move(config));
  }
  result.notes.emplace_back(errors::ImportNoteApolloExport{});
  return result;
}

}  // namespace

Result<ImportedConfigs> read_apollo_configs(const SourceOptions& options, std::vector<ZipEntry> files) {
  if (options.url.empty()) return read_apollo_export(options, std::move(files));
  TRY(ImportedConfigs result, read_apollo_server(options));
  std::vector<std::string> edited;
  for (const SourceConfig& config : result.configs) {
    if (config.draft_content) edited.push_back(config.source_name);
  }
  if (!edited.empty()) {
    result.notes.emplace_back(errors::ImportNoteUnreleasedChanges{
        .count = edited.size(), .names = escape_unprintable(fmt::format("{}", fmt::join(edited, ", ")), 300)});
  }
  std::erase_if(result.configs, [](const SourceConfig& config) { return !config.is_released; });
  for (SourceConfig& config : result.configs)
    fall_back_to_text_if_invalid(config, result.notes);
  return result;
}

}  // namespace cc::importers
