#include "importers/apollo_client.h"

#include <algorithm>
#include <optional>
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
json::value parse_configurations(const json::value& release) {
  return parse_json_or_null(string_field(release, "configurations"));
}

// requires: check_release() has accepted it
std::vector<ApolloItem> released_items(const json::value& release) {
  std::vector<ApolloItem> out;
  const json::value values = parse_configurations(release);
  if (!values.is_object()) return out;
  for (const auto& entry : values.get_object())
    out.push_back({.key = entry.key(), .value = string_field(values, entry.key()), .comment = ""});
  return out;
}

Result<> check_release(const json::value& release, const std::string& path) {
  if (release.is_null() || parse_configurations(release).is_object()) return {};
  return fail(errors::ImportResponseUnexpected{.url = path});
}

Result<json::array> fetch_list(SourceClient& client, const std::string& path) {
  TRY(json::value list, client.get_json(path, kApolloAccessAdvice));
  if (!list.is_array()) return fail(errors::ImportResponseUnexpected{.url = path.substr(0, path.find('?'))});
  return std::move(list.get_array());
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

bool is_abandoned(const json::value& release) {
  return bool_field(release, "isAbandoned", "abandoned");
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
    TRY(const json::value release, fetch_latest_release(client_, path()));
    if (const auto keys = to_value_map(released_items(release));
        !config_.name.ends_with(".properties") && !keys.empty() && !keys.contains("content"))
      return fail(errors::ImportResponseUnexpected{.url = path() + "/releases/latest"});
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

  // Returns `current` and the releases before it, followed by the later ones that were rolled back. Oldest first.
  Result<json::array> list_releases(const std::string& current) {
    json::array releases;
    bool has_current = false;
    for (std::size_t page = 0; page * kApolloPageSize < kMaxHistoryReleases; ++page) {
      const std::string target = fmt::format("{}/releases/all?page={}&size={}", path(), page, kApolloPageSize);
      TRY(const json::value listed, fetch_apollo_json(client_, target));
      if (!listed.is_null() && !listed.is_array()) return fail(errors::ImportResponseUnexpected{.url = target});
      for (const json::value& release : array_or_empty(listed)) {
        TRYV(check_release(release, target));
        has_current = has_current || string_field(release, "id") == current;
        if (has_current || is_abandoned(release)) releases.push_back(release);  // else it was released a moment ago
      }
      if (array_or_empty(listed).size() < kApolloPageSize) break;
    }
    if (!has_current) releases.clear();
    std::ranges::reverse(releases);
    return releases;
  }

  // Apollo serves the top of a stack. A rollback pops a release by marking it as abandoned, and leaves its author and
  // time in it. Replaying that gives what was served when, with each rollback as a release of its own.
  Result<> read_history(const std::string& current) {
    TRY(const json::array releases, list_releases(current));
    std::vector<ThirdPartyRelease>& history = config_.history;
    std::vector<const json::value*> stack;
    const auto pop = [&] {
      const json::value& abandoned = *stack.back();
      stack.pop_back();
      const Timestamp time = time_field(abandoned, "dataChangeLastModifiedTime");
      // One rollback can go back several releases.
      if (history.back().is_rollback && history.back().time == time) history.pop_back();
      if (stack.empty()) return;
      history.push_back({.author = string_field(abandoned, "dataChangeLastModifiedBy"),
                         .time = time,
                         .comment = "rollback of " + string_field(abandoned, "name"),
                         .content = release_content(*stack.back()),
                         .is_rollback = true});
    };
    for (const json::value& release : releases) {
      const Timestamp time = time_field(release, "dataChangeCreatedTime");
      while (!stack.empty() && is_abandoned(*stack.back()) &&
             (!is_abandoned(release) || time_field(*stack.back(), "dataChangeLastModifiedTime") <= time))
        pop();
      stack.push_back(&release);
      history.push_back(parse_release_metadata(release));
      history.back().content = release_content(release);
      if (is_abandoned(release)) history.back().comment += " (rolled back)";
    }
    while (!stack.empty() && is_abandoned(*stack.back()))
      pop();
    if (history.empty()) return {};
    // The last one is what it serves now.
    if (ThirdPartyRelease& last = history.back(); last.is_rollback) {
      last.content.clear();
      last.comment = join_with_semicolons({last.comment, description_});
      config_.release = std::move(last);
    }
    history.pop_back();
    return {};
  }

  // A branch is a cluster, whose release has all keys. It reaches no client without a release and a rule.
  Result<> read_gray_release() {
    std::vector<SourceGrayRelease>& grays = config_.gray_releases.emplace();
    TRY(const json::value branch, fetch_apollo_json(client_, path() + "/branches"));
    if (branch.is_null()) return {};
    const std::string name = string_field(branch, "clusterName");
    if (name.empty()) return fail(errors::ImportResponseUnexpected{.url = path() + "/branches"});
    TRY(const json::value release, fetch_latest_release(client_, cluster_path(name)));
    TRY(const json::value rules,
        fetch_apollo_json(client_, fmt::format("{}/branches/{}/rules", path(), percent_encode(name))));
    if (!rules.is_null() && !(rules.is_object() && rules.get_object().contains("ruleItems")))
      return fail(errors::ImportResponseUnexpected{.url = fmt::format("{}/branches/{}/rules", path(), name)});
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
  TRY(const json::array app_namespaces, fetch_list(client, base + "/appnamespaces"));
  std::map<std::string, json::value> definitions;
  for (const json::value& entry : app_namespaces)
    definitions.emplace(string_field(entry, "name"), entry);
  TRY(const json::array clusters, fetch_list(client, base + "/clusters"));
  for (const json::value& entry : clusters) {
    const std::string cluster = string_field(entry, "name");
    application.cluster_descriptions.emplace(cluster, string_field(entry, "comment"));
    TRY(const json::array namespaces,
        fetch_list(client, fmt::format("{}/clusters/{}/namespaces", base, percent_encode(cluster))));
    for (const json::value& namespace_entry : namespaces) {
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

Result<json::value> fetch_latest_release(SourceClient& client, const std::string& namespace_path) {
  const std::string path = namespace_path + "/releases/latest";
  TRY(json::value release, fetch_apollo_json(client, path));
  TRYV(check_release(release, path));
  return release;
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
    TRY(const json::array listed, fetch_list(client_, fmt::format("/apps?page={}&size={}", page, kApolloPageSize)));
    for (const json::value& entry : listed) {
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
  TRY(const json::array keys, fetch_list(client_, fmt::format("/apps/{}/accesskeys", percent_encode(application))));
  ClientAuthInfo enforcing, observing{.needs_credential = false};
  for (const json::value& entry : keys) {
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
