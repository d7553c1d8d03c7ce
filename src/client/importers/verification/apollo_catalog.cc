#include "client/importers/verification/apollo_catalog.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "client/importers/errors.h"

namespace cc::verification {
namespace {

namespace json = boost::json;
using importers::array_of;
using importers::text_of;

constexpr auto kAdminAdvice = errors::ApolloAccessAdvice{};
constexpr std::size_t kAdminPage = 500;

// The first of the source, and of the addresses that the config service names, that lists applications.
Result<Server> find_admin_service(const Scope& scope) {
  TRY(Server config_service, Server::make(scope.client_url(), scope.options.ca_file));
  TRY(const http::ClientResponse services, config_service.send("GET", "/services/admin"));
  const json::value named = json_in(services.body);
  if (!named.is_array() && scope.server.empty()) return fail(errors::VerificationNeedsConfigService{});
  std::vector<std::string> urls;
  if (!scope.server.empty() && !scope.options.url.empty()) urls.push_back(scope.options.url);
  for (const json::value& each : array_of(named))
    urls.push_back(text_of(each, "homepageUrl"));
  Error cause = errors::ApolloAdminServiceMissing{};
  for (const std::string& url : urls) {
    TRY(Server admin, Server::make(url, scope.options.ca_file));
    if (!scope.options.token.empty()) admin.add_header("Authorization", scope.options.token);
    const Result<json::value> listed = admin.get_json("/apps?page=0&size=1", kAdminAdvice);
    if (listed) return admin;
    cause = listed.error();
  }
  return fail(errors::VerificationNeedsAdminService{.cause = cause});
}

// null for 404, and for the empty response with which Apollo says that there is none.
Result<json::value> read_if_any(Server& admin, const std::string& path) {
  TRY(const std::optional<std::string> text, admin.find(path, kAdminAdvice));
  if (!text || trim(*text).empty()) return json::value();
  json::value value = json_in(*text);
  if (value.is_null()) return fail(errors::ImportResponseNotJson{.url = path});
  return value;
}

std::string path_of(const ApolloNamespace& space, const std::string& cluster) {
  return fmt::format("/apps/{}/clusters/{}/namespaces/{}", percent_encode(space.application), percent_encode(cluster),
                     percent_encode(space.name));
}

// `cluster`: that of the namespace, or the name of its gray branch.
Result<ApolloRelease> read_release(Server& admin, const ApolloNamespace& space, const std::string& cluster) {
  const std::string path = path_of(space, cluster) + "/releases/latest";
  TRY(const json::value latest, read_if_any(admin, path));
  if (latest.is_null()) return ApolloRelease{};
  const json::value stored = json_in(text_of(latest, "configurations"));
  if (!stored.is_object()) return fail(errors::ImportResponseNotJson{.url = path});
  json::object keys;
  for (const auto& each : stored.get_object())
    keys[each.key()] = text_of(stored, each.key());
  ApolloRelease release{.keys = std::make_shared<const json::object>(std::move(keys))};
  for (std::size_t page = 0;; ++page) {
    TRY(const json::value instances,
        read_if_any(admin,
                    fmt::format("/instances/by-namespace?appId={}&clusterName={}&namespaceName={}&page={}&size={}",
                                percent_encode(space.application), percent_encode(cluster), percent_encode(space.name),
                                page, kAdminPage)));
    for (const json::value& each : array_of(instances, "content")) {
      if (text_of(each, "ip") == kAddressOfVerification) continue;
      release.instances.insert({.application = text_of(each, "appId"),
                                .cluster = text_of(each, "clusterName"),
                                .data_center = text_of(each, "dataCenter"),
                                .address = text_of(each, "ip")});
    }
    if ((page + 1) * kAdminPage >= parse_uint(text_of(instances, "total"), "total").value_or(0)) return release;
  }
}

Strings strings_of(const json::value& object, std::string_view member) {
  Strings all;
  for (const json::value& each : array_of(object, member)) {
    if (each.is_string()) all.emplace(each.get_string());
  }
  return all;
}

Result<> read_namespace(Server& admin, ApolloNamespace& space) {
  TRY(space.main, read_release(admin, space, space.cluster));
  const std::string branches = path_of(space, space.cluster) + "/branches";
  TRY(const json::value branch, read_if_any(admin, branches));
  if (branch.is_null()) return {};
  const std::string name = text_of(branch, "clusterName");
  TRY(space.gray, read_release(admin, space, name));
  if (!space.gray.keys) return {};
  TRY(const json::value rules, read_if_any(admin, fmt::format("{}/{}/rules", branches, percent_encode(name))));
  for (const json::value& each : array_of(rules, "ruleItems")) {
    space.rules.push_back({.application = text_of(each, "clientAppId"),
                           .addresses = strings_of(each, "clientIpList"),
                           .labels = strings_of(each, "clientLabelList")});
  }
  return {};
}

Result<> list_application(Server& admin, ApolloApplication& application, bool selected) {
  const std::string base = "/apps/" + percent_encode(application.name);
  TRY(const json::value defined, admin.get_json(base + "/appnamespaces", kAdminAdvice));
  for (const json::value& each : array_of(defined)) {
    const bool is_public = importers::flag_of(each, "isPublic", "public");
    (is_public ? application.public_namespaces : application.private_namespaces).insert(text_of(each, "name"));
  }
  if (!selected && application.public_namespaces.empty()) return {};
  TRY(const json::value keys, read_if_any(admin, base + "/accesskeys"));
  for (const json::value& each : array_of(keys)) {
    const bool enabled = text_of(each, "enabled") == "true";
    application.keys.push_back({.id = text_of(each, "id"),
                                .secret = text_of(each, "secret"),

                                .enforced = enabled && text_of(each, "mode") != "1"});
  }
  TRY(const json::value clusters, admin.get_json(base + "/clusters", kAdminAdvice));
  for (const json::value& each : array_of(clusters)) {
    const std::string cluster = text_of(each, "name");
    application.clusters.insert(cluster);
    TRY(const json::value namespaces,
        admin.get_json(fmt::format("{}/clusters/{}/namespaces", base, percent_encode(cluster)), kAdminAdvice));
    for (const json::value& one : array_of(namespaces)) {
      const std::string name = text_of(one, "namespaceName");
      if (selected || application.public_namespaces.contains(name))
        application.namespaces.push_back({.application = application.name, .cluster = cluster, .name = name});
    }
  }
  return {};
}

// It depends on Apollo's database.
Result<bool> ignores_capitals(Server& admin, const std::vector<ApolloApplication>& applications) {
  for (const ApolloApplication& each : applications) {
    const std::string other = in_other_capitals(each.name);
    if (other == each.name) continue;
    TRY(const http::ClientResponse response, admin.send("GET", "/apps/" + percent_encode(other)));
    return response.status == 200 && text_of(json_in(response.body), "appId") == each.name;
  }
  return true;  // all names are numbers; MySQL is the usual database
}

}  // namespace

std::string in_other_capitals(std::string name) {
  for (char& c : name)
    c = c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : lower(c);
  return name;
}

bool selects_application(const Scope& scope, const std::string& application) {
  const auto is_it = [&](const std::string& each) { return equal_ignoring_case(each, application); };
  if (!scope.options.applications.empty()) return std::ranges::any_of(scope.options.applications, is_it);
  return scope.options.target.application.empty() || is_it(scope.options.target.application);
}

Result<ApolloCatalog> read_apollo_catalog(const Scope& scope) {
  TRY(Server admin, find_admin_service(scope));
  ApolloCatalog catalog;
  std::vector<ApolloApplication>& all = catalog.applications;
  for (std::size_t page = 0; all.size() == page * kAdminPage; ++page) {
    TRY(const json::value some, admin.get_json(fmt::format("/apps?page={}&size={}", page, kAdminPage), kAdminAdvice));
    for (const json::value& each : array_of(some))
      all.push_back({.name = text_of(each, "appId")});
  }
  TRY(catalog.ignores_capitals, ignores_capitals(admin, all));
  TRYV(read_in_parallel(admin, all.size(), [&](Server& own, std::size_t index) {
    return list_application(own, all[index], selects_application(scope, all[index].name));
  }));
  std::vector<ApolloNamespace*> namespaces;
  for (ApolloApplication& application : all) {
    for (ApolloNamespace& each : application.namespaces)
      namespaces.push_back(&each);
  }
  TRYV(read_in_parallel(admin, namespaces.size(),
                        [&](Server& own, std::size_t index) { return read_namespace(own, *namespaces[index]); }));
  return catalog;
}

}  // namespace cc::verification
