// Reads configs of Apollo: from an export of its portal, the admin service, or the portal's Open API. A running server
// provides the releases. An export contains only the items.
#include <algorithm>
#include <map>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "client/importers/apollo_server.h"
#include "client/importers/errors.h"
#include "client/importers/server.h"
#include "client/importers/source.h"
#include "documents/import/apollo_items.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

bool is_wanted(const Options& options, std::string_view application) {
  return options.applications.empty() ||
         std::ranges::find(options.applications, application) != options.applications.end();
}

// Of an application that is not selected, only the public namespaces: the selected ones may read them.
Result<ImportedConfigs> read_admin_service(const Options& options) {
  TRY(ApolloServer server, ApolloServer::connect(options));
  TRY(const std::vector<ApolloApplication> applications, server.applications());
  ImportedConfigs found;
  found.configs = configs_of(applications, options.target.shared_application);
  std::erase_if(found.configs, [&](const Config& each) {
    return each.application != options.target.shared_application && !is_wanted(options, each.application);
  });
  TRYV(server.read(found.configs, [&](const Config&) { return options.with_history; }));
  return found;
}

// The Open API of the portal, which knows all environments, but has no histories.
class OpenApiReader {
 public:
  OpenApiReader(Server server, const Options& options) : server_(std::move(server)), options_(options) {}

  Result<ImportedConfigs> read(const json::array& applications) && {
    std::map<std::string, std::vector<std::pair<std::string, std::string>>> clusters;  // by environment
    for (const json::value& each : applications) {
      const std::string application = text_of(each, "appId");
      TRY(const json::value environments,
          get(fmt::format("/openapi/v1/apps/{}/envclusters", percent_encode(application))));
      for (const json::value& one : array_of(environments)) {
        for (const json::value& cluster : array_of(one, "clusters"))
          clusters[text_of(one, "env")].emplace_back(application, std::string(cluster.as_string()));
      }
    }
    if (clusters.empty()) return ImportedConfigs();
    TRY(found_.part, choose(clusters));
    for (const auto& [application, cluster] : clusters[found_.part])
      TRYV(read_cluster(application, cluster));
    TRYV(keep_owned());
    return std::move(found_);
  }

 private:
  Result<json::value> get(const std::string& path) { return server_.get_json(path, errors::ApolloAccessAdvice{}); }

  template <class Map>
  Result<std::string> choose(const Map& environments) const {
    const std::string& wanted = options_.environment.empty() ? options_.target.environment : options_.environment;
    std::vector<std::string> names;
    for (const auto& [name, clusters] : environments) {
      if (equal_ignoring_case(name, wanted)) return name;
      names.push_back(name);
    }
    if (names.size() == 1 && options_.environment.empty()) return names.front();
    return fail(errors::ApolloEnvironmentNotFound{.names = printable(fmt::format("{}", fmt::join(names, ", ")), 300),
                                                  .name = printable(wanted)});
  }

  Result<> read_cluster(const std::string& application, const std::string& cluster) {
    const std::string base =
        fmt::format("/openapi/v1/envs/{}/apps/{}/clusters/{}/namespaces", percent_encode(found_.part),
                    percent_encode(application), percent_encode(cluster));
    TRY(const json::value namespaces, get(base));
    for (const json::value& each : array_of(namespaces)) {
      const ApolloNamespace space = apollo_namespace_of(cluster, text_of(each, "namespaceName"), each);
      if (!space.is_public && !is_wanted(options_, application)) continue;
      if (space.is_public) holders_[space.name].insert(application);
      std::vector<ApolloItem> items;
      for (const json::value& item : array_of(each, "items"))
        items.push_back({text_of(item, "key"), text_of(item, "value"), text_of(item, "comment")});
      const std::string path = fmt::format("{}/{}", base, percent_encode(space.name));
      Config config = config_of(application, space, options_.target.shared_application);
      TRY(const json::value release, find_in_apollo(server_, path + "/releases/latest"));
      set_apollo_release(config, items, release);
      TRY(const json::value branch, find_in_apollo(server_, path + "/branches"));
      if (branch.is_object()) config.left_behind.emplace_back(errors::ImportGrayFromPortal{});
      found_.configs.push_back(std::move(config));
    }
    return {};
  }

  // The portal also marks a namespace as public in applications that only override some keys. So its owner is known
  // only if no other application has it, selected or not. Removes the others, unless a selected application has them.
  Result<> keep_owned() {
    for (const auto& [name, applications] : holders_) {
      if (applications.size() < 2) continue;
      if (std::ranges::any_of(applications, [&](const std::string& each) { return is_wanted(options_, each); })) {
        return fail(errors::ApolloNamespaceAmbiguous{
            .name = printable(name), .applications = printable(fmt::format("{}", fmt::join(applications, ", ")), 200)});
      }
      found_.notes.emplace_back(errors::ImportNotePublicNamespace{.name = printable(name)});
      std::erase_if(found_.configs, [&](const Config& each) {
        return each.application == options_.target.shared_application && each.source.ends_with("+" + name);
      });
    }
    return {};
  }

  Server server_;
  const Options& options_;
  ImportedConfigs found_;
  std::map<std::string, std::set<std::string>> holders_;  // the applications that have each public namespace
};

Result<ImportedConfigs> read_running_apollo(const Options& options) {
  TRY(Server server, Server::make(options.url, options.ca_file));
  if (!options.token.empty()) server.add_header("Authorization", options.token);
  TRY(const http::ClientResponse portal, server.send("GET", "/openapi/v1/apps"));
  if (portal.status == 401 || portal.status == 403 || portal.status == 302)
    return fail(server.refused("/openapi/v1/apps", portal, errors::ApolloAccessAdvice{}));
  boost::system::error_code broken;
  const json::value applications = json::parse(portal.body, broken);
  if (portal.status != 200 || !applications.is_array()) return read_admin_service(options);
  return OpenApiReader(std::move(server), options).read(applications.get_array());
}

Result<ImportedConfigs> read_apollo_export(const Options& options, std::vector<ZipEntry> files) {
  ExportManifest listing;
  ImportTarget all{.environment = options.environment.empty() ? options.target.environment : options.environment,
                   .application = {},
                   .cluster = {},
                   .shared_application = options.target.shared_application};
  const std::map<std::string, std::string> owners = owners_of_public_namespaces(files);
  TRY(const std::string product, convert_third_party_export(files, listing, all));
  if (product != "Apollo") {
    return fail(errors::NotApolloExport{});
  }
  ImportedConfigs found;
  for (ZipEntry& file : files) {
    const std::size_t first = file.name.find('/'), second = file.name.find('/', first + 1);
    if (second == std::string::npos) continue;
    Config config{.source = {},
                  .application = file.name.substr(0, first),
                  .cluster = file.name.substr(first + 1, second - first - 1),
                  .name = file.name.substr(second + 1),
                  .content = std::move(file.content),
                  .declared_type = std::string(kApolloNamespace)};
    const auto owner = config.application == all.shared_application ? owners.find(config.name) : owners.end();
    config.source = fmt::format("{}+{}+{}", owner != owners.end() ? owner->second : config.application, config.cluster,
                                config.name);
    use_text_if_invalid(config, found.notes);
    found.configs.push_back(std::move(config));
  }
  found.notes.emplace_back(errors::ImportNoteApolloExport{});
  return found;
}

}  // namespace

Result<ImportedConfigs> read_apollo(const Options& options, std::vector<ZipEntry> files) {
  if (options.url.empty()) return read_apollo_export(options, std::move(files));
  TRY(ImportedConfigs found, read_running_apollo(options));
  std::vector<std::string> edited;
  for (const Config& each : found.configs) {
    if (each.draft) edited.push_back(each.source);
  }
  if (!edited.empty()) {
    found.notes.emplace_back(errors::ImportNoteUnreleasedChanges{
        .count = edited.size(), .names = printable(fmt::format("{}", fmt::join(edited, ", ")), 300)});
  }
  std::erase_if(found.configs, [](const Config& each) { return !each.is_released; });
  for (Config& each : found.configs)
    use_text_if_invalid(each, found.notes);
  return found;
}

}  // namespace cc::importers
