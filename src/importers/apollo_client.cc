#include "importers/apollo_client.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>
#include <string_view>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "importers/errors.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

constexpr auto kApolloAccessAdvice = errors::ApolloAccessAdvice{};
constexpr std::size_t kApolloPageSize = 200;

// The member is {"a":"1"}, or this object as a string.
std::vector<ApolloItem> released_items(const json::value& release) {
  std::vector<ApolloItem> out;
  boost::system::error_code parse_error;
  const json::value values = json::parse(string_field(release, "configurations"), parse_error);
  if (!values.is_object()) return out;
  for (const auto& entry : values.get_object())
    out.push_back({.key = entry.key(), .value = string_field(values, entry.key()), .comment = ""});
  return out;
}

std::map<std::string, std::string> to_value_map(const std::vector<ApolloItem>& items) {
  std::map<std::string, std::string> out;
  for (const ApolloItem& item : items) {
    if (!item.key.empty()) out.emplace(item.key, item.value);
  }
  return out;
}

// A namespace in another format has one key.
std::string render_items(const SourceConfig& config, const std::vector<ApolloItem>& items) {
  return config.name.ends_with(".properties") ? apollo_items_to_properties(items) : to_value_map(items)["content"];
}

ThirdPartyRelease parse_release_metadata(const json::value& release) {
  return {.author = string_field(release, "dataChangeCreatedBy"),
          .time = time_field(release, "dataChangeCreatedTime"),
          .comment = join_with_semicolons({string_field(release, "name"), string_field(release, "comment")})};
}

// Adds the texts in a list of a gray rule.
void collect_strings(const json::value& rule, std::string_view member, std::set<std::string>& out) {
  for (const json::value& entry : array_or_empty(rule, member)) {
    if (entry.is_string()) out.emplace(entry.get_string());
  }
}

// Reads one namespace.
class NamespaceReader {
 public:
  NamespaceReader(SourceClient& client, SourceConfig& config)
      : client_(client),
        config_(config),
        names_(split(config.source_name, '+')),
        description_(config.release.comment) {}

  Result<> read(const NeedsHistoryPredicate& needs_history) {
    TRY(const json::value items, client_.get_json(path() + "/items", kApolloAccessAdvice));
    const auto parsed = parse_apollo_items(json::serialize(items));
    TRY(const json::value release, fetch_apollo_json(client_, path() + "/releases/latest"));
    items_ = parsed ? *parsed : released_items(release);
    fill_from_apollo_release(config_, items_, release);
    if (config_.is_released && needs_history(config_)) TRYV(read_history(string_field(release, "id")));
    return read_gray_release();
  }

 private:
  std::string path() const { return cluster_path(names_.at(1)); }
  std::string cluster_path(std::string_view cluster) const {
    return fmt::format("/apps/{}/clusters/{}/namespaces/{}", percent_encode(names_.front()), percent_encode(cluster),
                       percent_encode(names_.back()));
  }
  std::string release_content(const json::value& release) const {
    return render_items(config_, merge_apollo_comments(items_, released_items(release)));
  }

  // Apollo rolls back by marking the latest release as abandoned. Here a rollback is a release of its own.
  Result<> read_history(const std::string& current) {
    std::vector<ThirdPartyRelease>& history = config_.history;
    bool is_before_current = false;
    for (std::size_t page = 0; page * kApolloPageSize < kMaxHistoryReleases; ++page) {
      TRY(const json::value releases,
          fetch_apollo_json(client_, fmt::format("{}/releases/all?page={}&size={}", path(), page, kApolloPageSize)));
      for (const json::value& entry : array_or_empty(releases)) {
        const bool is_abandoned = bool_field(entry, "isAbandoned", "abandoned");
        if (string_field(entry, "id") == current) {
          is_before_current = true;
          if (history.empty()) continue;
        } else if (!is_before_current) {
          if (!is_abandoned) continue;  // released a moment ago
          record_rollback(entry);
        }
        history.push_back(parse_release_metadata(entry));
        history.back().content = release_content(entry);
        if (is_abandoned) history.back().comment += " (rolled back)";
      }
      if (array_or_empty(releases).size() < kApolloPageSize) break;
    }
    std::ranges::reverse(history);
    return {};
  }

  void record_rollback(const json::value& abandoned) {
    const Timestamp time = time_field(abandoned, "dataChangeLastModifiedTime");
    if (time < config_.release.time) return;
    config_.release = {
        .author = string_field(abandoned, "dataChangeLastModifiedBy"),
        .time = time,
        .comment = join_with_semicolons({"rollback of " + string_field(abandoned, "name"), description_})};
  }

  // A branch is a cluster, whose release has all keys. It reaches no client without a release and a rule.
  Result<> read_gray_release() {
    std::vector<SourceGrayRelease>& grays = config_.gray_releases.emplace();
    TRY(const json::value branch, fetch_apollo_json(client_, path() + "/branches"));
    if (!branch.is_object()) return {};
    const std::string name = string_field(branch, "clusterName");
    TRY(const json::value release, fetch_apollo_json(client_, cluster_path(name) + "/releases/latest"));
    TRY(const json::value rules,
        fetch_apollo_json(client_, fmt::format("{}/branches/{}/rules", path(), percent_encode(name))));
    if (!release.is_object()) return {};
    const bool is_public = config_.application != names_.front();
    std::optional<SourceGrayRelease> gray = is_public ? parse_application_gray(rules) : parse_instance_gray(rules);
    if (!gray) return {};
    if (!config_.is_released) {
      config_.unsupported_features.emplace_back(errors::ImportGrayWithoutRelease{});
      return {};
    }
    gray->name = "apollo";
    gray->content = release_content(release);
    grays.push_back(*std::move(gray));
    return {};
  }

  std::optional<SourceGrayRelease> parse_instance_gray(const json::value& rules) const {
    std::set<std::string> ips, labels;
    for (const json::value& rule : array_or_empty(rules, "ruleItems")) {
      if (!equals_ignore_case(string_field(rule, "clientAppId"), names_.front())) continue;
      collect_strings(rule, "clientIpList", ips);
      collect_strings(rule, "clientLabelList", labels);
    }
    if (ips.contains("*") || labels.contains("*")) return SourceGrayRelease{};
    if (ips.empty() && labels.empty()) return std::nullopt;
    return SourceGrayRelease{.ips = {ips.begin(), ips.end()}, .labels = {labels.begin(), labels.end()}};
  }

  // A rule here cannot require both an application and an address.
  std::optional<SourceGrayRelease> parse_application_gray(const json::value& rules) {
    std::set<std::string> labels;
    for (const json::value& rule : array_or_empty(rules, "ruleItems")) {
      std::set<std::string> instances;
      collect_strings(rule, "clientIpList", instances);
      collect_strings(rule, "clientLabelList", instances);
      if (instances.contains("*")) {
        labels.insert("application=" + string_field(rule, "clientAppId"));
      } else if (!instances.empty()) {
        config_.unsupported_features.emplace_back(errors::ImportGrayTooNarrow{});
        return std::nullopt;
      }
    }
    if (labels.empty()) return std::nullopt;
    return SourceGrayRelease{.labels = {labels.begin(), labels.end()}};
  }

  SourceClient& client_;
  SourceConfig& config_;
  std::vector<std::string_view> names_;  // application, cluster, namespace; Apollo allows no '+' in them
  std::string description_;
  std::vector<ApolloItem> items_;
};

Result<> list_namespaces(SourceClient& client, ApolloApplication& application) {
  const std::string base = "/apps/" + percent_encode(application.id);
  TRY(const json::value app_namespaces, client.get_json(base + "/appnamespaces", kApolloAccessAdvice));
  std::map<std::string, json::value> definitions;
  for (const json::value& entry : array_or_empty(app_namespaces))
    definitions.emplace(string_field(entry, "name"), entry);
  TRY(const json::value clusters, client.get_json(base + "/clusters", kApolloAccessAdvice));
  for (const json::value& entry : array_or_empty(clusters)) {
    const std::string cluster = string_field(entry, "name");
    application.cluster_descriptions.emplace(cluster, string_field(entry, "comment"));
    TRY(const json::value namespaces,
        client.get_json(fmt::format("{}/clusters/{}/namespaces", base, percent_encode(cluster)), kApolloAccessAdvice));
    for (const json::value& namespace_entry : array_or_empty(namespaces)) {
      const std::string name = string_field(namespace_entry, "namespaceName");
      application.namespaces.push_back(parse_apollo_namespace(cluster, name, definitions[name]));
    }
  }
  return {};
}

}  // namespace

Result<json::value> fetch_apollo_json(SourceClient& client, const std::string& path) {
  TRY(const std::optional<std::string> text, client.try_get(path, kApolloAccessAdvice));
  if (!text || trim(*text).empty()) return json::value();
  boost::system::error_code parse_error;
  json::value value = json::parse(*text, parse_error);
  if (parse_error) return fail(errors::ImportResponseNotJson{.url = path});
  return value;
}

ApolloNamespace parse_apollo_namespace(std::string cluster, std::string name, const json::value& definition) {
  const std::string format = string_field(definition, "format"), comment = string_field(definition, "comment");
  const bool has_extension =
      std::ranges::any_of(std::initializer_list<std::string_view>{".xml", ".json", ".yml", ".yaml", ".txt"},
                          [&](std::string_view extension) { return name.ends_with(extension); });
  return {.cluster = std::move(cluster),
          .name = std::move(name),
          .description = comment == "default app namespace" ? "" : comment,
          .is_properties = format == "properties" || !has_extension,
          .is_public = bool_field(definition, "isPublic", "public")};
}

SourceConfig to_source_config(const std::string& application, const ApolloNamespace& ns,
                              const std::string& shared_application) {
  return {.source_name = fmt::format("{}+{}+{}", application, ns.cluster, ns.name),
          .application = ns.is_public ? shared_application : application,
          .cluster = ns.cluster,
          .name = ns.config_name(),
          .declared_type = std::string(kApolloNamespaceConfigType),
          .release = {.comment = ns.description}};
}

std::vector<SourceConfig> to_source_configs(const std::vector<ApolloApplication>& applications,
                                            const std::string& shared_application) {
  std::vector<SourceConfig> out;
  for (const ApolloApplication& application : applications) {
    for (const ApolloNamespace& ns : application.namespaces)
      out.push_back(to_source_config(application.id, ns, shared_application));
  }
  return out;
}

void fill_from_apollo_release(SourceConfig& config, const std::vector<ApolloItem>& items, const json::value& release) {
  const std::vector<ApolloItem> released = released_items(release);
  if (to_value_map(items) != to_value_map(released)) config.draft_content = render_items(config, items);
  config.is_released = release.is_object();
  config.content = render_items(config, merge_apollo_comments(items, released));
  const std::string description = std::exchange(config.release, parse_release_metadata(release)).comment;
  config.release.comment = join_with_semicolons({config.release.comment, description});
}

Result<ApolloClient> ApolloClient::connect(const SourceOptions& options) {
  TRY(SourceClient client, SourceClient::create(options.url, options.ca_file));
  if (!options.token.empty()) client.add_header("Authorization", options.token);
  TRY(const std::optional<json::value> services, client.try_get_json("/services/admin"));
  if (!services) return ApolloClient(std::move(client));
  if (array_or_empty(*services).empty()) return fail(errors::ApolloAdminServiceMissing{});
  TRY(SourceClient admin,
      SourceClient::create(string_field(array_or_empty(*services).front(), "homepageUrl"), options.ca_file));
  if (!options.token.empty()) admin.add_header("Authorization", options.token);
  return ApolloClient(std::move(admin));
}

Result<std::vector<ApolloApplication>> ApolloClient::list_applications() {
  std::vector<ApolloApplication> out;
  for (std::size_t page = 0; out.size() == page * kApolloPageSize; ++page) {
    TRY(const json::value listed,
        client_.get_json(fmt::format("/apps?page={}&size={}", page, kApolloPageSize), kApolloAccessAdvice));
    for (const json::value& entry : array_or_empty(listed)) {
      out.push_back({.id = string_field(entry, "appId"),
                     .name = string_field(entry, "name"),
                     .owner = string_field(entry, "ownerName"),
                     .department_id = string_field(entry, "orgId"),
                     .department = string_field(entry, "orgName")});
    }
  }
  TRYV(read_in_parallel(client_, out.size(),
                        [&](SourceClient& worker, std::size_t index) { return list_namespaces(worker, out[index]); }));
  return out;
}

Result<ClientAuthInfo> ApolloClient::fetch_client_auth(const std::string& application) {
  // Not fetch_apollo_json(): an application must not count as open because its list is missing.
  const std::string path = fmt::format("/apps/{}/accesskeys", percent_encode(application));
  TRY(const json::value keys, client_.get_json(path, kApolloAccessAdvice));
  if (!keys.is_array()) return fail(errors::ImportResponseNotJson{.url = path});
  ClientAuthInfo enforcing, observing{.needs_credential = false};
  for (const json::value& entry : keys.get_array()) {
    if (string_field(entry, "enabled") != "true") continue;
    (string_field(entry, "mode") == "1" ? observing : enforcing)
        .secrets_by_key_id.emplace(string_field(entry, "id"), string_field(entry, "secret"));
  }
  return enforcing.secrets_by_key_id.empty() ? observing : enforcing;
}

Result<> ApolloClient::fetch_configs(std::span<SourceConfig> configs,
                                     const NeedsHistoryPredicate& needs_history) const {
  return read_in_parallel(client_, configs.size(), [&](SourceClient& worker, std::size_t index) {
    return NamespaceReader(worker, configs[index]).read(needs_history);
  });
}

}  // namespace cc::importers
