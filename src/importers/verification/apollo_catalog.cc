#include "importers/verification/apollo_catalog.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "importers/errors.h"

namespace cc::verification {
namespace {

namespace json = boost::json;

constexpr auto kAdminAdvice = errors::ApolloAccessAdvice{};
constexpr std::size_t kAdminPageSize = 500;

// Tries the source URL, then the URLs that the config service advertises, until one lists applications.
Result<SourceClient> find_admin_service(const VerificationScope& scope) {
  TRY(SourceClient config_service, SourceClient::create(scope.source_read_url(), scope.source_options.ca_file));
  TRY(const http::ClientResponse services, config_service.send("GET", "/services/admin"));
  const json::value service_list = parse_json_or_null(services.body);
  if (!service_list.is_array() && scope.source_server_url.empty())
    return fail(errors::VerificationNeedsConfigService{});
  std::vector<std::string> urls;
  if (!scope.source_server_url.empty() && !scope.source_options.url.empty()) urls.push_back(scope.source_options.url);
  for (const json::value& entry : array_or_empty(service_list))
    urls.push_back(string_field(entry, "homepageUrl"));
  Error cause = errors::ApolloAdminServiceMissing{};
  for (const std::string& url : urls) {
    TRY(SourceClient admin, SourceClient::create(url, scope.source_options.ca_file));
    if (!scope.source_options.token.empty()) admin.add_header("Authorization", scope.source_options.token);
    const Result<json::value> listed = admin.get_json("/apps?page=0&size=1", kAdminAdvice);
    if (listed) return admin;
    cause = listed.error();
  }
  return fail(errors::VerificationNeedsAdminService{.cause = cause});
}

// Returns null on 404, and on the empty body that Apollo sends for a missing object.
Result<json::value> fetch_optional_json(SourceClient& admin, const std::string& path) {
  TRY(const std::optional<std::string> text, admin.try_get(path, kAdminAdvice));
  if (!text || trim(*text).empty()) return json::value();
  json::value value = parse_json_or_null(*text);
  if (value.is_null()) return fail(errors::ImportResponseNotJson{.url = path});
  return value;
}

std::string namespace_path(const ApolloNamespace& ns, const std::string& cluster) {
  return fmt::format("/apps/{}/clusters/{}/namespaces/{}", percent_encode(ns.application), percent_encode(cluster),
                     percent_encode(ns.name));
}

// `cluster`: that of the namespace, or the name of its gray branch.
Result<ApolloRelease> read_release(SourceClient& admin, const ApolloNamespace& ns, const std::string& cluster) {
  const std::string path = namespace_path(ns, cluster) + "/releases/latest";
  TRY(const json::value latest, fetch_optional_json(admin, path));
  if (latest.is_null()) return ApolloRelease{};
  const json::value stored = parse_json_or_null(string_field(latest, "configurations"));
  if (!stored.is_object()) return fail(errors::ImportResponseNotJson{.url = path});
  json::object keys;
  for (const auto& entry : stored.get_object())
    keys[entry.key()] = string_field(stored, entry.key());
  ApolloRelease release{.values = std::make_shared<const json::object>(std::move(keys))};
  for (std::size_t page = 0;; ++page) {
    TRY(const json::value instances,
        fetch_optional_json(
            admin, fmt::format("/instances/by-namespace?appId={}&clusterName={}&namespaceName={}&page={}&size={}",
                               percent_encode(ns.application), percent_encode(cluster), percent_encode(ns.name), page,
                               kAdminPageSize)));
    for (const json::value& entry : array_or_empty(instances, "content")) {
      if (string_field(entry, "ip") == kProbeClientIp) continue;
      release.instances.insert({.application = string_field(entry, "appId"),
                                .cluster = string_field(entry, "clusterName"),
                                .data_center = string_field(entry, "dataCenter"),
                                .ip = string_field(entry, "ip")});
    }
    if ((page + 1) * kAdminPageSize >= parse_uint(string_field(instances, "total"), "total").value_or(0))
      return release;
  }
}

StringSet string_set_field(const json::value& object, std::string_view member) {
  StringSet values;
  for (const json::value& entry : array_or_empty(object, member)) {
    if (entry.is_string()) values.emplace(entry.get_string());
  }
  return values;
}

Result<> read_namespace(SourceClient& admin, ApolloNamespace& ns) {
  TRY(ns.main_release, read_release(admin, ns, ns.cluster));
  const std::string branches = namespace_path(ns, ns.cluster) + "/branches";
  TRY(const json::value branch, fetch_optional_json(admin, branches));
  if (branch.is_null()) return {};
  const std::string name = string_field(branch, "clusterName");
  TRY(ns.gray_release, read_release(admin, ns, name));
  if (!ns.gray_release.values) return {};
  TRY(const json::value rules, fetch_optional_json(admin, fmt::format("{}/{}/rules", branches, percent_encode(name))));
  for (const json::value& entry : array_or_empty(rules, "ruleItems")) {
    ns.gray_rules.push_back({.application = string_field(entry, "clientAppId"),
                             .ips = string_set_field(entry, "clientIpList"),
                             .labels = string_set_field(entry, "clientLabelList")});
  }
  return {};
}

Result<> list_application(SourceClient& admin, ApolloApplication& application, bool selected) {
  const std::string base = "/apps/" + percent_encode(application.name);
  TRY(const json::value defined, admin.get_json(base + "/appnamespaces", kAdminAdvice));
  for (const json::value& entry : array_or_empty(defined)) {
    const bool is_public = importers::bool_field(entry, "isPublic", "public");
    (is_public ? application.public_namespaces : application.private_namespaces).insert(string_field(entry, "name"));
  }
  if (!selected && application.public_namespaces.empty()) return {};
  TRY(const json::value keys, fetch_optional_json(admin, base + "/accesskeys"));
  for (const json::value& entry : array_or_empty(keys)) {
    const bool enabled = string_field(entry, "enabled") == "true";
    application.access_keys.push_back({.id = string_field(entry, "id"),
                                       .secret = string_field(entry, "secret"),

                                       .is_enforced = enabled && string_field(entry, "mode") != "1"});
  }
  TRY(const json::value clusters, admin.get_json(base + "/clusters", kAdminAdvice));
  for (const json::value& entry : array_or_empty(clusters)) {
    const std::string cluster = string_field(entry, "name");
    application.clusters.insert(cluster);
    TRY(const json::value namespaces,
        admin.get_json(fmt::format("{}/clusters/{}/namespaces", base, percent_encode(cluster)), kAdminAdvice));
    for (const json::value& namespace_entry : array_or_empty(namespaces)) {
      const std::string name = string_field(namespace_entry, "namespaceName");
      if (selected || application.public_namespaces.contains(name))
        application.namespaces.push_back({.application = application.name, .cluster = cluster, .name = name});
    }
  }
  return {};
}

// It depends on Apollo's database.
Result<bool> detect_case_insensitivity(SourceClient& admin, const std::vector<ApolloApplication>& applications) {
  for (const ApolloApplication& entry : applications) {
    const std::string other = swap_case(entry.name);
    if (other == entry.name) continue;
    TRY(const http::ClientResponse response, admin.send("GET", "/apps/" + percent_encode(other)));
    return response.status == 200 && string_field(parse_json_or_null(response.body), "appId") == entry.name;
  }
  return true;  // all names are numbers; MySQL is the usual database
}

}  // namespace

std::string swap_case(std::string name) {
  for (char& c : name)
    c = c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : to_ascii_lower(c);
  return name;
}

bool is_application_in_scope(const VerificationScope& scope, const std::string& application) {
  const auto matches = [&](const std::string& entry) { return equals_ignore_case(entry, application); };
  if (!scope.source_options.applications.empty())
    return std::ranges::any_of(scope.source_options.applications, matches);
  return scope.source_options.target.application.empty() || matches(scope.source_options.target.application);
}

Result<ApolloCatalog> read_apollo_catalog(const VerificationScope& scope) {
  TRY(SourceClient admin, find_admin_service(scope));
  ApolloCatalog catalog;
  std::vector<ApolloApplication>& applications = catalog.applications;
  for (std::size_t page = 0; applications.size() == page * kAdminPageSize; ++page) {
    TRY(const json::value listed,
        admin.get_json(fmt::format("/apps?page={}&size={}", page, kAdminPageSize), kAdminAdvice));
    for (const json::value& entry : array_or_empty(listed))
      applications.push_back({.name = string_field(entry, "appId")});
  }
  TRY(catalog.case_insensitive, detect_case_insensitivity(admin, applications));
  TRYV(read_in_parallel(admin, applications.size(), [&](SourceClient& worker, std::size_t index) {
    return list_application(worker, applications[index], is_application_in_scope(scope, applications[index].name));
  }));
  std::vector<ApolloNamespace*> namespaces;
  for (ApolloApplication& application : applications) {
    for (ApolloNamespace& entry : application.namespaces)
      namespaces.push_back(&entry);
  }
  TRYV(read_in_parallel(admin, namespaces.size(), [&](SourceClient& worker, std::size_t index) {
    return read_namespace(worker, *namespaces[index]);
  }));
  return catalog;
}

}  // namespace cc::verification
