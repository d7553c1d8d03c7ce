// Reads configs of Apollo: from an export of its portal, the admin service, or the portal's Open API. A running server
// provides the released values, with the order and the comments of the items. An export contains only the items.
#include <algorithm>
#include <map>
#include <memory>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "client/importers/errors.h"
#include "client/importers/server.h"
#include "client/importers/source.h"
#include "documents/import/apollo_items.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

constexpr auto kApolloAccess = errors::ApolloAccessAdvice{};
constexpr std::size_t kApolloPage = 200;

struct Namespace {
  std::string application, cluster, name;  // "properties" has no suffix
  bool is_public = false;                  // other applications read it as well
  std::vector<ApolloItem> items;
  std::optional<std::map<std::string, std::string>> released;  // nullopt: never released
  bool has_gray_release = false;
};

constexpr std::string_view kApolloContent = "content";  // the only key of a namespace in another format

// Names of other formats end with the format.
bool is_properties(std::string_view name) {
  return std::ranges::none_of(std::initializer_list<std::string_view>{".xml", ".json", ".yml", ".yaml", ".txt"},
                              [&](std::string_view ending) { return name.ends_with(ending); });
}

// The items with their released values, followed by released keys without an item.
std::string released_text(const Namespace& from, bool& edited) {
  std::map<std::string, std::string> left = *from.released;
  std::vector<ApolloItem> items;
  for (const ApolloItem& item : from.items) {
    if (item.key.empty()) {
      items.push_back(item);
      continue;
    }
    const auto value = left.find(item.key);
    edited = edited || value == left.end() || value->second != item.value;
    if (value == left.end()) continue;
    items.push_back({.key = item.key, .value = value->second, .comment = item.comment});
    left.erase(value);
  }
  edited = edited || !left.empty();
  for (auto& [key, value] : left)
    items.push_back({.key = key, .value = value, .comment = ""});
  return properties_of_apollo(items);
}

ImportedConfigs configs_of_apollo(const std::vector<Namespace>& namespaces, const Options& options) {
  ImportedConfigs found;
  std::size_t never = 0, newer = 0;
  for (const Namespace& each : namespaces) {
    const std::string source = fmt::format("{}+{}+{}", each.application, each.cluster, each.name);
    if (each.has_gray_release) found.gray_releases.push_back(source);
    if (!each.released) {
      never += each.items.empty() ? 0 : 1;
      continue;
    }
    Config config{.source = source,
                  .application = each.is_public ? options.target.shared_application : each.application,
                  .cluster = each.cluster,
                  .name = each.name,
                  .content = {}};
    bool edited = false;
    if (is_properties(each.name)) {
      config.name += ".properties";
      config.content = released_text(each, edited);
    } else {
      const auto text = each.released->find(std::string(kApolloContent));
      if (text != each.released->end()) config.content = text->second;
      edited = !each.items.empty() && each.items.front().value != config.content;
    }
    newer += edited ? 1 : 0;
    found.configs.push_back(std::move(config));
  }
  if (!found.gray_releases.empty())
    found.notes.emplace_back(errors::ImportNoteGrayReleases{.count = found.gray_releases.size()});
  if (never > 0) found.notes.emplace_back(errors::ImportNoteNeverReleased{.count = never});
  if (newer > 0) {
    found.notes.emplace_back(errors::ImportNoteUnreleasedChanges{.count = newer, .total = found.configs.size()});
  }
  return found;
}

// The value is {"a":"1"}, or this object as a string.
std::map<std::string, std::string> configurations_of(const json::value& release) {
  std::map<std::string, std::string> out;
  const json::value* const member = release.is_object() ? release.get_object().if_contains("configurations") : nullptr;
  if (member == nullptr) return out;
  boost::system::error_code broken;
  const json::value all = member->is_string() ? json::parse(member->get_string(), broken) : *member;
  if (broken || !all.is_object()) return out;
  for (const auto& [key, value] : all.get_object())
    out.emplace(key, value.is_string() ? std::string(value.get_string()) : json::serialize(value));
  return out;
}

std::vector<ApolloItem> items_of(const json::array& items) {
  return read_apollo_items(json::serialize(items)).value_or(std::vector<ApolloItem>());
}

bool is_wanted(const Options& options, const std::string& application) {
  return options.applications.empty() ||
         std::ranges::find(options.applications, application) != options.applications.end();
}

class ApolloReader {
 public:
  ApolloReader(Server server, const Options& options) : server_(std::move(server)), options_(options) {}

  Result<std::vector<Namespace>> read() {
    TRY(const http::ClientResponse portal, server_.send("GET", "/openapi/v1/apps"));
    if (portal.status == 200 && portal.body.starts_with('[')) return of_portal(json::parse(portal.body));
    if (portal.status == 401 || portal.status == 403 || portal.status == 302)
      return fail(server_.refused("/openapi/v1/apps", portal, kApolloAccess));
    TRY(const std::optional<json::value> service, server_.find_json("/services/admin"));
    if (service) {  // the config service, which returns the address of the admin service
      if (array_of(*service).empty()) return fail(errors::ApolloAdminServiceMissing{});
      is_config_service_ = true;
      TRY(server_, Server::make(text_of(array_of(*service).front(), "homepageUrl"), options_.ca_file));
      if (!options_.token.empty()) server_.add_header("Authorization", options_.token);
    }
    return of_admin_service();
  }

  // Of read(): whether applications use this URL, and the public namespaces without a known owner.
  bool is_config_service() const { return is_config_service_; }
  const std::set<std::string>& without_owner() const { return without_owner_; }

 private:
  // --- the admin service, which serves one environment ---

  Result<std::vector<Namespace>> of_admin_service() {
    std::vector<Namespace> out;
    for (std::size_t page = 0;; ++page) {
      TRY(const json::value applications,
          server_.get_json(fmt::format("/apps?page={}&size={}", page, kApolloPage), kApolloAccess));
      for (const json::value& each : array_of(applications))
        TRYV(read_application(text_of(each, "appId"), out));
      if (array_of(applications).size() < kApolloPage) return out;
    }
  }

  // Of an application that is not selected, only the public namespaces: the selected ones may read them.
  Result<> read_application(const std::string& application, std::vector<Namespace>& out) {
    const std::string base = "/apps/" + percent_encode(application);
    TRY(const json::value own, server_.get_json(base + "/appnamespaces", kApolloAccess));
    std::set<std::string> shared;  // by owning application; others may have a namespace with the same name
    for (const json::value& each : array_of(own)) {
      if (flag_of(each, "isPublic", "public")) shared.insert(text_of(each, "name"));
    }
    const bool wanted = is_wanted(options_, application);
    if (!wanted && shared.empty()) return {};
    TRY(const json::value clusters, server_.get_json(base + "/clusters", kApolloAccess));
    for (const json::value& each : array_of(clusters)) {
      const std::string cluster = text_of(each, "name");
      const std::string in_cluster = fmt::format("{}/clusters/{}/namespaces", base, percent_encode(cluster));
      TRY(const json::value namespaces, server_.get_json(in_cluster, kApolloAccess));
      for (const json::value& one : array_of(namespaces)) {
        Namespace space{.application = application, .cluster = cluster, .name = text_of(one, "namespaceName")};
        space.is_public = shared.contains(space.name);
        if (!wanted && !space.is_public) continue;
        const std::string path = fmt::format("{}/{}", in_cluster, percent_encode(space.name));
        TRY(const json::value items, server_.get_json(path + "/items", kApolloAccess));
        space.items = items_of(array_of(items));
        TRYV(read_release(path, space));
        out.push_back(std::move(space));
      }
    }
    return {};
  }

  // An empty response or 404 means that there is no release, or no branch with a gray release.
  Result<> read_release(const std::string& path, Namespace& space) {
    TRY(const std::optional<std::string> branch, server_.find(path + "/branches", kApolloAccess));
    space.has_gray_release = branch && trim(*branch).starts_with('{');
    TRY(const std::optional<std::string> text, server_.find(path + "/releases/latest", kApolloAccess));
    if (!text || trim(*text).empty()) return {};
    boost::system::error_code broken;
    const json::value release = json::parse(*text, broken);
    if (!broken && release.is_object()) space.released = configurations_of(release);
    return {};
  }

  // --- the portal, which knows all environments ---

  Result<std::vector<Namespace>> of_portal(const json::value& applications) {
    std::map<std::string, std::vector<std::pair<std::string, std::string>>> clusters;  // by environment
    for (const json::value& each : array_of(applications)) {
      const std::string application = text_of(each, "appId");
      TRY(const json::value environments,
          server_.get_json(fmt::format("/openapi/v1/apps/{}/envclusters", percent_encode(application)), kApolloAccess));
      for (const json::value& one : array_of(environments)) {
        for (const json::value& cluster : array_of(one, "clusters"))
          clusters[text_of(one, "env")].emplace_back(application, std::string(cluster.as_string()));
      }
    }
    if (clusters.empty()) return std::vector<Namespace>();
    TRY(const std::string environment, choose(clusters));
    std::vector<Namespace> out;
    for (const auto& [application, cluster] : clusters[environment])
      TRYV(read_cluster(environment, application, cluster, out));
    TRYV(keep_owned(out));
    return out;
  }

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

  Result<> read_cluster(const std::string& environment, const std::string& application, const std::string& cluster,
                        std::vector<Namespace>& out) {
    const std::string base =
        fmt::format("/openapi/v1/envs/{}/apps/{}/clusters/{}/namespaces", percent_encode(environment),
                    percent_encode(application), percent_encode(cluster));
    TRY(const json::value namespaces, server_.get_json(base, kApolloAccess));
    for (const json::value& each : array_of(namespaces)) {
      Namespace space{.application = application, .cluster = cluster, .name = text_of(each, "namespaceName")};
      space.is_public = flag_of(each, "isPublic", "public");
      if (!space.is_public && !is_wanted(options_, application)) continue;
      const json::array& items = array_of(each, "items");
      for (std::size_t i = 0; i < items.size(); ++i) {
        space.items.push_back({.key = text_of(items[i], "key"),
                               .value = text_of(items[i], "value"),
                               .comment = text_of(items[i], "comment")});
      }
      TRYV(read_release(fmt::format("{}/{}", base, percent_encode(space.name)), space));
      out.push_back(std::move(space));
    }
    return {};
  }

  // The portal also marks a namespace as public in applications that only override some keys. So its owner is known
  // only if no other application has it, selected or not. Removes the others, unless a selected application has them.
  Result<> keep_owned(std::vector<Namespace>& all) {
    std::map<std::string, std::set<std::string>> holders;
    for (const Namespace& each : all) {
      if (each.is_public) holders[each.name].insert(each.application);
    }
    for (const auto& [name, applications] : holders) {
      if (applications.size() < 2) continue;
      if (std::ranges::any_of(applications, [&](const std::string& each) { return is_wanted(options_, each); })) {
        return fail(errors::ApolloNamespaceAmbiguous{
            .name = printable(name), .applications = printable(fmt::format("{}", fmt::join(applications, ", ")), 200)});
      }
      without_owner_.insert(name);
    }
    std::erase_if(all, [&](const Namespace& each) { return each.is_public && without_owner_.contains(each.name); });
    return {};
  }

  Server server_;
  const Options& options_;
  bool is_config_service_ = false;
  std::set<std::string> without_owner_;
};

Result<ImportedConfigs> read_apollo_export(const Options& options, std::vector<ZipEntry> files) {
  ExportManifest listing;
  ImportTarget all{.environment = options.environment.empty() ? options.target.environment : options.environment,
                   .application = {},
                   .cluster = {},
                   .shared_application = options.target.shared_application};
  std::set<std::string> names;  // shop+default+TEST.common.properties
  for (const ZipEntry& file : files)
    names.insert(file.name.substr(file.name.rfind('/') + 1));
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
                  .content = std::move(file.content)};
    const std::string rest = fmt::format("+{}+{}", config.cluster, config.name);
    config.source = config.application + rest;
    if (!names.contains(config.source)) {  // the namespace is public and belongs to another application
      const auto own = std::ranges::find_if(names, [&](const std::string& each) { return each.ends_with(rest); });
      if (own != names.end()) config.source = *own;
    }
    found.configs.push_back(std::move(config));
  }
  found.notes.emplace_back(errors::ImportNoteApolloExport{});
  return found;
}

}  // namespace

Result<ImportedConfigs> read_apollo(const Options& options, std::vector<ZipEntry> files) {
  if (options.url.empty()) return read_apollo_export(options, std::move(files));
  TRY(Server server, Server::make(options.url, options.ca_file));
  if (!options.token.empty()) server.add_header("Authorization", options.token);
  ApolloReader asker(std::move(server), options);
  TRY(const std::vector<Namespace> namespaces, asker.read());
  ImportedConfigs found = configs_of_apollo(namespaces, options);
  for (const std::string& name : asker.without_owner()) {
    found.notes.emplace_back(errors::ImportNotePublicNamespace{.name = printable(name)});
    found.skipped.push_back({.source = name,
                             .application = options.target.shared_application,
                             .cluster = kDefaultCluster,
                             .name = name,
                             .content = {}});
  }
  if (asker.is_config_service()) {
    TRY(Server config_service, Server::make(options.url, options.ca_file));
    found.server = std::make_shared<Server>(std::move(config_service));
  }
  return found;
}

}  // namespace cc::importers
