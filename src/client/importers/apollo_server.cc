#include "client/importers/apollo_server.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>
#include <string_view>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "client/importers/errors.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

constexpr auto kApolloAccess = errors::ApolloAccessAdvice{};
constexpr std::size_t kApolloPage = 200;

// The member is {"a":"1"}, or this object as a string.
std::vector<ApolloItem> released_items(const json::value& release) {
  std::vector<ApolloItem> out;
  boost::system::error_code broken;
  const json::value all = json::parse(text_of(release, "configurations"), broken);
  if (!all.is_object()) return out;
  for (const auto& each : all.get_object())
    out.push_back({.key = each.key(), .value = text_of(all, each.key()), .comment = ""});
  return out;
}

std::map<std::string, std::string> values_of(const std::vector<ApolloItem>& items) {
  std::map<std::string, std::string> out;
  for (const ApolloItem& each : items) {
    if (!each.key.empty()) out.emplace(each.key, each.value);
  }
  return out;
}

// A namespace in another format has one key.
std::string content_of_items(const Config& config, const std::vector<ApolloItem>& items) {
  return config.name.ends_with(".properties") ? properties_of_apollo(items) : values_of(items)["content"];
}

SourceRelease stamp_of_release(const json::value& release) {
  return {.author = text_of(release, "dataChangeCreatedBy"),
          .time = time_of(release, "dataChangeCreatedTime"),
          .comment = joined_description({text_of(release, "name"), text_of(release, "comment")})};
}

// Adds the texts in a list of a gray rule.
void collect_texts(const json::value& rule, std::string_view member, std::set<std::string>& into) {
  for (const json::value& each : array_of(rule, member)) {
    if (each.is_string()) into.emplace(each.get_string());
  }
}

// Reads one namespace.
class NamespaceReader {
 public:
  NamespaceReader(Server& server, Config& config)
      : server_(server), config_(config), names_(split(config.source, '+')), description_(config.release.comment) {}

  Result<> read(const NeedsHistory& needs_history) {
    TRY(const json::value items, server_.get_json(path() + "/items", kApolloAccess));
    const auto parsed = read_apollo_items(json::serialize(items));
    TRY(const json::value release, find_in_apollo(server_, path() + "/releases/latest"));
    items_ = parsed ? *parsed : released_items(release);
    set_apollo_release(config_, items_, release);
    if (config_.is_released && needs_history(config_)) TRYV(read_history(text_of(release, "id")));
    return read_gray_release();
  }

 private:
  std::string path() const { return path_in(names_.at(1)); }
  std::string path_in(std::string_view cluster) const {
    return fmt::format("/apps/{}/clusters/{}/namespaces/{}", percent_encode(names_.front()), percent_encode(cluster),
                       percent_encode(names_.back()));
  }
  std::string content_of(const json::value& release) const {
    return content_of_items(config_, with_comments_of(items_, released_items(release)));
  }

  // Apollo rolls back by marking the newest release as abandoned. Here a rollback is a release of its own.
  Result<> read_history(const std::string& current) {
    std::vector<SourceRelease>& earlier = config_.earlier;
    bool is_before_current = false;
    for (std::size_t page = 0; page * kApolloPage < kLongestHistory; ++page) {
      TRY(const json::value newest_first,
          find_in_apollo(server_, fmt::format("{}/releases/all?page={}&size={}", path(), page, kApolloPage)));
      for (const json::value& each : array_of(newest_first)) {
        const bool is_abandoned = flag_of(each, "isAbandoned", "abandoned");
        if (text_of(each, "id") == current) {
          is_before_current = true;
          if (earlier.empty()) continue;
        } else if (!is_before_current) {
          if (!is_abandoned) continue;  // released a moment ago
          note_rollback(each);
        }
        earlier.push_back(stamp_of_release(each));
        earlier.back().content = content_of(each);
        if (is_abandoned) earlier.back().comment += " (rolled back)";
      }
      if (array_of(newest_first).size() < kApolloPage) break;
    }
    std::ranges::reverse(earlier);
    return {};
  }

  void note_rollback(const json::value& abandoned) {
    const Wall time = time_of(abandoned, "dataChangeLastModifiedTime");
    if (time < config_.release.time) return;
    config_.release = {.author = text_of(abandoned, "dataChangeLastModifiedBy"),
                       .time = time,
                       .comment = joined_description({"rollback of " + text_of(abandoned, "name"), description_})};
  }

  // A branch is a cluster, whose release has all keys. It reaches no client without a release and a rule.
  Result<> read_gray_release() {
    std::vector<Gray>& grays = config_.grays.emplace();
    TRY(const json::value branch, find_in_apollo(server_, path() + "/branches"));
    if (!branch.is_object()) return {};
    const std::string name = text_of(branch, "clusterName");
    TRY(const json::value release, find_in_apollo(server_, path_in(name) + "/releases/latest"));
    TRY(const json::value rules,
        find_in_apollo(server_, fmt::format("{}/branches/{}/rules", path(), percent_encode(name))));
    if (!release.is_object()) return {};
    const bool is_public = config_.application != names_.front();
    std::optional<Gray> gray = is_public ? gray_for_applications(rules) : gray_for_instances(rules);
    if (!gray) return {};
    if (!config_.is_released) {
      config_.left_behind.emplace_back(errors::ImportGrayWithoutRelease{});
      return {};
    }
    gray->name = "apollo";
    gray->content = content_of(release);
    grays.push_back(*std::move(gray));
    return {};
  }

  std::optional<Gray> gray_for_instances(const json::value& rules) const {
    std::set<std::string> addresses, labels;
    for (const json::value& rule : array_of(rules, "ruleItems")) {
      if (!equal_ignoring_case(text_of(rule, "clientAppId"), names_.front())) continue;
      collect_texts(rule, "clientIpList", addresses);
      collect_texts(rule, "clientLabelList", labels);
    }
    if (addresses.contains("*") || labels.contains("*")) return Gray{};
    if (addresses.empty() && labels.empty()) return std::nullopt;
    return Gray{.addresses = {addresses.begin(), addresses.end()}, .labels = {labels.begin(), labels.end()}};
  }

  // A rule here cannot require both an application and an address.
  std::optional<Gray> gray_for_applications(const json::value& rules) {
    std::set<std::string> labels;
    for (const json::value& rule : array_of(rules, "ruleItems")) {
      std::set<std::string> instances;
      collect_texts(rule, "clientIpList", instances);
      collect_texts(rule, "clientLabelList", instances);
      if (instances.contains("*")) {
        labels.insert("application=" + text_of(rule, "clientAppId"));
      } else if (!instances.empty()) {
        config_.left_behind.emplace_back(errors::ImportGrayTooNarrow{});
        return std::nullopt;
      }
    }
    if (labels.empty()) return std::nullopt;
    return Gray{.labels = {labels.begin(), labels.end()}};
  }

  Server& server_;
  Config& config_;
  std::vector<std::string_view> names_;  // application, cluster, namespace; Apollo allows no '+' in them
  std::string description_;
  std::vector<ApolloItem> items_;
};

Result<> list_namespaces(Server& server, ApolloApplication& application) {
  const std::string base = "/apps/" + percent_encode(application.id);
  TRY(const json::value own, server.get_json(base + "/appnamespaces", kApolloAccess));
  std::map<std::string, json::value> definitions;
  for (const json::value& each : array_of(own))
    definitions.emplace(text_of(each, "name"), each);
  TRY(const json::value clusters, server.get_json(base + "/clusters", kApolloAccess));
  for (const json::value& each : array_of(clusters)) {
    const std::string cluster = text_of(each, "name");
    application.clusters.emplace(cluster, text_of(each, "comment"));
    TRY(const json::value namespaces,
        server.get_json(fmt::format("{}/clusters/{}/namespaces", base, percent_encode(cluster)), kApolloAccess));
    for (const json::value& one : array_of(namespaces)) {
      const std::string name = text_of(one, "namespaceName");
      application.namespaces.push_back(apollo_namespace_of(cluster, name, definitions[name]));
    }
  }
  return {};
}

}  // namespace

Result<json::value> find_in_apollo(Server& server, const std::string& path) {
  TRY(const std::optional<std::string> text, server.find(path, kApolloAccess));
  if (!text || trim(*text).empty()) return json::value();
  boost::system::error_code broken;
  json::value value = json::parse(*text, broken);
  if (broken) return fail(errors::ImportResponseNotJson{.url = path});
  return value;
}

ApolloNamespace apollo_namespace_of(std::string cluster, std::string name, const json::value& definition) {
  const std::string format = text_of(definition, "format"), comment = text_of(definition, "comment");
  const bool has_ending =
      std::ranges::any_of(std::initializer_list<std::string_view>{".xml", ".json", ".yml", ".yaml", ".txt"},
                          [&](std::string_view ending) { return name.ends_with(ending); });
  return {.cluster = std::move(cluster),
          .name = std::move(name),
          .description = comment == "default app namespace" ? "" : comment,
          .is_properties = format == "properties" || !has_ending,
          .is_public = flag_of(definition, "isPublic", "public")};
}

Config config_of(const std::string& application, const ApolloNamespace& space, const std::string& shared_application) {
  return {.source = fmt::format("{}+{}+{}", application, space.cluster, space.name),
          .application = space.is_public ? shared_application : application,
          .cluster = space.cluster,
          .name = space.config_name(),
          .declared_type = std::string(kApolloNamespace),
          .release = {.comment = space.description}};
}

std::vector<Config> configs_of(const std::vector<ApolloApplication>& applications,
                               const std::string& shared_application) {
  std::vector<Config> out;
  for (const ApolloApplication& application : applications) {
    for (const ApolloNamespace& each : application.namespaces)
      out.push_back(config_of(application.id, each, shared_application));
  }
  return out;
}

void set_apollo_release(Config& config, const std::vector<ApolloItem>& items, const json::value& release) {
  const std::vector<ApolloItem> released = released_items(release);
  if (values_of(items) != values_of(released)) config.draft = content_of_items(config, items);
  config.is_released = release.is_object();
  config.content = content_of_items(config, with_comments_of(items, released));
  const std::string description = std::exchange(config.release, stamp_of_release(release)).comment;
  config.release.comment = joined_description({config.release.comment, description});
}

Result<ApolloServer> ApolloServer::connect(const Options& options) {
  TRY(Server server, Server::make(options.url, options.ca_file));
  if (!options.token.empty()) server.add_header("Authorization", options.token);
  TRY(const std::optional<json::value> services, server.find_json("/services/admin"));
  if (!services) return ApolloServer(std::move(server));
  if (array_of(*services).empty()) return fail(errors::ApolloAdminServiceMissing{});
  TRY(Server admin, Server::make(text_of(array_of(*services).front(), "homepageUrl"), options.ca_file));
  if (!options.token.empty()) admin.add_header("Authorization", options.token);
  return ApolloServer(std::move(admin));
}

Result<std::vector<ApolloApplication>> ApolloServer::applications() {
  std::vector<ApolloApplication> out;
  for (std::size_t page = 0; out.size() == page * kApolloPage; ++page) {
    TRY(const json::value listed,
        server_.get_json(fmt::format("/apps?page={}&size={}", page, kApolloPage), kApolloAccess));
    for (const json::value& each : array_of(listed)) {
      out.push_back({.id = text_of(each, "appId"),
                     .name = text_of(each, "name"),
                     .owner = text_of(each, "ownerName"),
                     .department_id = text_of(each, "orgId"),
                     .department = text_of(each, "orgName")});
    }
  }
  TRYV(read_in_parallel(server_, out.size(),
                        [&](Server& own, std::size_t index) { return list_namespaces(own, out[index]); }));
  return out;
}

Result<ClientAccess> ApolloServer::access_of(const std::string& application) {
  // Not find_in_apollo(): an application must not count as open because its list is missing.
  const std::string path = fmt::format("/apps/{}/accesskeys", percent_encode(application));
  TRY(const json::value keys, server_.get_json(path, kApolloAccess));
  if (!keys.is_array()) return fail(errors::ImportResponseNotJson{.url = path});
  ClientAccess enforcing, observing{.needs_credential = false};
  for (const json::value& each : keys.get_array()) {
    if (text_of(each, "enabled") != "true") continue;
    (text_of(each, "mode") == "1" ? observing : enforcing)
        .secrets.emplace(text_of(each, "id"), text_of(each, "secret"));
  }
  return enforcing.secrets.empty() ? observing : enforcing;
}

Result<> ApolloServer::read(std::span<Config> configs, const NeedsHistory& needs_history) const {
  return read_in_parallel(server_, configs.size(), [&](Server& own, std::size_t index) {
    return NamespaceReader(own, configs[index]).read(needs_history);
  });
}

}  // namespace cc::importers
