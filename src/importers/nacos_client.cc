#include "importers/nacos_client.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <optional>
#include <ranges>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "importers/errors.h"
#include "model/changes/change.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

constexpr auto kNacosLoginAdvice = errors::NacosLoginAdvice{};
constexpr std::size_t kNacosPageSize = 200;
constexpr std::string_view kNacosNotFoundCode = "20004";

std::string id_or_public(const std::string& id) {
  return id.empty() ? std::string(kNacosPublicNamespace) : id;
}

Result<SourceClient> connect_anonymously(const SourceOptions& options) {
  const std::size_t host = options.url.find("://") + 3, slash = options.url.find('/', host);
  const bool has_path = slash != std::string::npos && slash + 1 < options.url.size();
  return SourceClient::create(has_path ? options.url : options.url.substr(0, slash) + "/nacos", options.ca_file);
}

// Returns the response without its envelope, if it has one. Returns null on 404 or an empty body.
Result<json::value> fetch_nacos_json(SourceClient& server, const std::string& path) {
  TRY(const std::optional<std::string> text, server.try_get(path, kNacosLoginAdvice));
  if (!text || trim(*text).empty()) return json::value();
  boost::system::error_code parse_error;
  json::value response = json::parse(*text, parse_error);
  if (parse_error)
    return fail(errors::ImportResponseNotJson{.url = server.base_path() + path.substr(0, path.find('?'))});
  const std::string code = string_field(response, "code");
  if (code.empty()) return response;
  if (code != "0" && code != "200") return fail(errors::NacosReportedError{.text = string_field(response, "message")});
  return std::move(response.as_object()["data"]);
}

// Passes the items of a list to `on_item`, but no further page after `limit` items. `path` has a query.
Result<> read_nacos_pages(SourceClient& server, const std::string& path,
                          const std::function<void(const json::value&)>& on_item,
                          std::size_t limit = std::numeric_limits<std::size_t>::max()) {
  std::string total;
  for (std::size_t page = 1, count = 0; count < limit; ++page) {
    TRY(const json::value response,
        fetch_nacos_json(server, fmt::format("{}&pageNo={}&pageSize={}", path, page, kNacosPageSize)));
    if (!response.is_object())
      return fail(errors::ImportSourceNotFound{.url = server.base_path() + path.substr(0, path.find('?'))});
    const auto announced = parse_uint(string_field(response, "totalCount"), "totalCount");
    if (!announced)
      return fail(errors::ImportResponseUnexpected{.url = server.base_path() + path.substr(0, path.find('?'))});
    if (page == 1) total = string_field(response, "totalCount");
    if (total != string_field(response, "totalCount")) return fail(errors::NacosChangedDuringImport{});
    const json::array& items = array_or_empty(response, "pageItems");
    std::ranges::for_each(items, on_item);
    count += items.size();
    if (count >= *announced) break;
    if (items.empty()) return fail(errors::NacosChangedDuringImport{});
  }
  return {};
}

std::string nacos_query(bool is_version_3, std::string_view tenant, std::string_view group, std::string_view data_id) {
  return fmt::format("dataId={}&{}={}&{}={}", percent_encode(data_id), is_version_3 ? "groupName" : "group",
                     percent_encode(group), is_version_3 ? "namespaceId" : "tenant", percent_encode(tenant));
}

// Nacos decrypts a content if it has the plugin. The MD5 is that of the stored text, so it shows whether it did.
std::string undecrypted_data_key(const json::value& detail) {
  return md5_hex(string_field(detail, "content")) == string_field(detail, "md5")
             ? string_field(detail, "encryptedDataKey")
             : "";
}

bool has_content(const json::value& object) {
  return member_or_null(object, "content").is_string();
}

// Returns the rows of a config's history, latest first. `query` comes from nacos_query().
Result<json::array> list_history(SourceClient& server, bool is_version_3, const std::string& query) {
  json::array rows;
  TRYV(read_nacos_pages(
      server, (is_version_3 ? "/v3/admin/cs/history/list?" : "/v1/cs/history?search=accurate&") + query,
      [&](const json::value& row) { rows.push_back(row); }, kMaxHistoryReleases));
  return rows;
}

Timestamp history_time(bool is_version_3, const json::value& row) {
  return time_field(row, is_version_3 ? "modifyTime" : "lastModifiedTime");
}

// Reads one config.
class NacosConfigReader {
 public:
  NacosConfigReader(SourceClient& server, bool is_nacos_3, const std::string& tenant, SourceConfig& config)
      : client_(server), is_v3_(is_nacos_3), tenant_(tenant), config_(config) {}

  Result<> read(const NeedsHistoryPredicate& needs_history) {
    TRY(const json::value detail, fetch_detail());
    config_.is_released = detail.is_object();
    if (!config_.is_released) return {};
    const std::string type = string_field(detail, "type"), tags = string_field(detail, "configTags");
    config_.content = string_field(detail, "content");
    config_.declared_type = type.empty() ? "text" : type;
    config_.encrypted_data_key = undecrypted_data_key(detail);
    config_.is_secret = is_encrypted_in_nacos(nacos_data_id(config_));
    config_.format = config_.encrypted_data_key.empty()
                         ? detect_nacos_format(type, nacos_data_id(config_), config_.content)
                         : ConfigFormat::text;
    config_.release = {
        .author = string_field(detail, "createUser"),
        .time = time_field(detail, "modifyTime"),
        .comment = join_with_semicolons({string_field(detail, "desc"), tags.empty() ? "" : "tags: " + tags})};
    Result<> result = read_history_and_grays(needs_history(config_));
    // A rerun could not add the history below the config's release, so a transient error must abort the import.
    if (result || (result.error().code != Code::permission_denied && result.error().code != Code::not_found))
      return result;
    config_.unsupported_features.emplace_back(errors::ImportDetailsUnreadable{.cause = result.error()});
    return {};
  }

 private:
  std::string path(const char* v1_path, const char* v3_path) const {
    return (is_v3_ ? v3_path : v1_path) + nacos_query(is_v3_, tenant_, nacos_group(config_), nacos_data_id(config_));
  }
  // Returns null if the config does not exist. r-nacos ignores `show=all`, and sends the content itself.
  Result<json::value> fetch_detail() {
    const std::string target = path("/v1/cs/configs?show=all&", "/v3/admin/cs/config?");
    json::value detail;
    if (is_v3_) {
      TRY(detail, fetch_nacos_json(client_, target));
      if (detail.is_null()) return detail;
    } else {
      TRY(const std::optional<std::string> text, client_.try_get(target, kNacosLoginAdvice));
      if (!text || text->empty()) return detail;
      detail = parse_json_or_null(*text);
    }
    if (string_field(detail, "dataId") == nacos_data_id(config_) && has_content(detail)) return detail;
    return fail(errors::NacosDetailsMissing{.name = config_.source_name});
  }
  Result<json::value> fetch_history_detail(const json::value& row) {
    return fetch_nacos_json(
        client_, path("/v1/cs/history?", "/v3/admin/cs/history?") + "&nid=" + percent_encode(string_field(row, "id")));
  }
  // Derby pads it with spaces.
  static std::string operation_type(const json::value& row) { return std::string(trim(string_field(row, "opType"))); }

  Result<> read_history_and_grays(bool with_history) {
    json::array formal, gray;  // latest first
    TRY(const json::array rows, list_history(client_, is_v3_, path("", "")));
    for (const json::value& row : rows)
      (string_field(row, "publishType") == "gray" ? gray : formal).push_back(row);
    // With more rows than were read, the oldest content has begun at an unknown time after the start of the history.
    if (with_history && rows.size() >= kMaxHistoryReleases && !formal.empty())
      formal.back().as_object()["opType"] = "I";
    if (with_history) TRYV(read_history(formal));
    std::vector<SourceGrayRelease> grays;
    TRYV(read_beta(grays));
    TRYV(read_tags(gray, grays));
    if (!grays.empty() && !config_.encrypted_data_key.empty()) {
      config_.unsupported_features.emplace_back(errors::ImportGrayEncrypted{});
      grays.clear();
    }
    config_.gray_releases = std::move(grays);
    return {};
  }

  // The row of an update or a deletion has its author and time, but the content from before it. If Nacos has deleted
  // the row before the oldest one, the first release has no time.
  Result<> read_history(const json::array& rows) {
    std::optional<ThirdPartyRelease> before;
    for (const json::value& row : std::views::reverse(rows)) {
      if (operation_type(row) != "I") {
        TRY(const json::value detail, fetch_history_detail(row));
        if (!detail.is_null() && !has_content(detail))
          return fail(errors::ImportResponseUnexpected{.url = client_.base_path() + "/cs/history"});
        const json::value extension = parse_json_or_null(string_field(detail, "extInfo"));
        ThirdPartyRelease release = before.value_or(ThirdPartyRelease{.author = string_field(extension, "src_user")});
        release.content = string_field(detail, "content");
        release.encrypted_data_key = undecrypted_data_key(detail);
        if (detail.is_object()) config_.history.push_back(std::move(release));
      }
      before = {.author = string_field(row, "srcUser"), .time = history_time(is_v3_, row)};
      if (operation_type(row) == "D")
        config_.history.push_back({.author = before->author, .time = before->time, .is_deletion = true});
    }
    if (!before) return {};
    config_.release.author = before->author;
    config_.release.time = before->time;
    return {};
  }

  Result<> read_beta(std::vector<SourceGrayRelease>& grays) {
    TRY(const json::value found,
        fetch_nacos_json(client_, path("/v1/cs/configs?beta=true&", "/v3/admin/cs/config/beta?")));
    const std::string ips = is_v3_ ? string_field(parse_json_or_null(string_field(found, "grayRule")), "expr")
                                   : string_field(found, "betaIps");
    SourceGrayRelease beta{.name = "beta", .content = string_field(found, "content")};
    for (const std::string_view entry : split(ips, ',')) {
      if (!trim(entry).empty()) beta.ips.emplace_back(trim(entry));
    }
    // With no IP addresses it matches no client in Nacos, but would match all of ours.
    if (beta.ips.empty()) return {};
    if (!has_content(found)) return fail(errors::NacosDetailsMissing{.name = config_.source_name});
    grays.push_back(std::move(beta));
    return {};
  }

  // Only the history names the tags, and only the read of version 1 returns their contents.
  Result<> read_tags(const json::array& rows, std::vector<SourceGrayRelease>& grays) {
    constexpr std::string_view kTagPrefix = "tag_";
    std::set<std::string> seen{"beta"};
    for (const json::value& row : rows) {
      TRY(const json::value named,
          string_field(row, "grayName").empty() ? fetch_history_detail(row) : Result<json::value>(row));
      const std::string name = string_field(named, "grayName");
      if (name.empty() || !seen.insert(name).second || operation_type(row) == "D") continue;
      if (!name.starts_with(kTagPrefix)) {
        config_.unsupported_features.emplace_back(errors::ImportGrayUnknownRule{.name = name});
        continue;
      }
      const std::string tag = name.substr(kTagPrefix.size());
      const std::string query = nacos_query(false, tenant_, nacos_group(config_), nacos_data_id(config_));
      TRY(std::optional<std::string> content,
          client_.try_get(fmt::format("/v1/cs/configs?{}&tag={}", query, percent_encode(tag)), kNacosLoginAdvice));
      if (!content) continue;
      grays.push_back({.name = "tag-" + (validate_change_name("tag-" + tag) ? tag : md5_hex(tag)),
                       .content = *std::move(content),
                       .labels = {"Vipserver-Tag=" + tag}});
    }
    return {};
  }

  SourceClient& client_;
  bool is_v3_;
  const std::string& tenant_;
  SourceConfig& config_;
};

}  // namespace

Result<SourceClient> connect_to_nacos(const SourceOptions& options) {
  TRY(SourceClient server, connect_anonymously(options));
  if (options.user.empty()) return server;
  const std::string form =
      fmt::format("username={}&password={}", percent_encode(options.user), percent_encode(options.password));
  for (const char* const path : {"/v3/auth/user/login", "/v1/auth/users/login", "/v1/auth/login"}) {
    TRY(const http::ClientResponse response,
        server.send("POST", path, form, {{"Content-Type", "application/x-www-form-urlencoded"}}));
    if (response.status == 404 || response.status == 405 || response.status == 501) continue;
    const std::string token = string_field(parse_json_or_null(response.body), "accessToken");
    if (response.status != 200 || token.empty()) {
      Error error = server.response_error(path, response, errors::NacosAccessAdvice{});
      if (response.status == 500) error = std::move(error).with_advice(errors::NacosWrongPasswordAdvice{});
      return fail(std::move(error));
    }
    server.add_header("Authorization", "Bearer " + token);
    server.add_header("accessToken", token);
    return server;
  }
  return server;  // it has no authentication
}

std::string_view nacos_group(const SourceConfig& config) {
  return std::string_view(config.source_name).substr(0, config.source_name.find('/'));
}

std::string_view nacos_data_id(const SourceConfig& config) {
  return std::string_view(config.source_name).substr(config.source_name.find('/') + 1);
}

Result<NacosClient> NacosClient::connect(const SourceOptions& options) {
  TRY(SourceClient server, connect_to_nacos(options));
  TRY(SourceClient anonymous, connect_anonymously(options));
  NacosClient nacos(std::move(server), std::move(anonymous));
  TRY(json::value listed, fetch_nacos_json(nacos.client_, "/v3/admin/core/namespace/list"));
  nacos.is_v3_ = listed.is_array();
  if (!nacos.is_v3_) {
    TRY(listed, fetch_nacos_json(nacos.client_, "/v1/console/namespaces"));
  }
  if (!listed.is_array()) return fail(errors::NotNacosServer{});
  for (const json::value& entry : listed.get_array()) {
    nacos.namespaces_.push_back({.id = id_or_public(string_field(entry, "namespace")),
                                 .name = string_field(entry, "namespaceShowName"),
                                 .description = string_field(entry, "namespaceDesc"),
                                 .has_configs = string_field(entry, "configCount") != "0"});
  }
  return nacos;
}

std::string NacosClient::to_tenant(const std::string& namespace_id) const {
  return namespace_id == kNacosPublicNamespace && !is_v3_ ? "" : namespace_id;
}

Result<std::vector<NacosConfigId>> NacosClient::list_configs(const std::string& namespace_id) {
  const bool is_all = namespace_id == "*";
  const std::string path =
      fmt::format("{}?search={}&{}", is_v3_ ? "/v3/admin/cs/config/list" : "/v1/cs/configs",
                  is_all ? "blur" : "accurate", nacos_query(is_v3_, to_tenant(namespace_id), "", ""));
  std::vector<NacosConfigId> names;
  TRYV(read_nacos_pages(client_, path, [&](const json::value& entry) {
    names.push_back(
        {.namespace_id = is_all ? id_or_public(string_field(entry, is_v3_ ? "namespaceId" : "tenant")) : namespace_id,
         .group = string_field(entry, is_v3_ ? "groupName" : "group"),
         .data_id = string_field(entry, "dataId"),
         .app_name = string_field(entry, "appName")});
  }));
  if (is_all || names.size() <= kNacosPageSize) return names;
  // A deletion and an addition between two pages keep the total but hide a config, which --prune would delete.
  std::vector<std::string> second_listing;
  TRYV(read_nacos_pages(client_, path,
                        [&](const json::value& entry) { second_listing.push_back(string_field(entry, "dataId")); }));
  if (!std::ranges::equal(names, second_listing, {}, &NacosConfigId::data_id))
    return fail(errors::NacosChangedDuringImport{});
  return names;
}

Result<> NacosClient::fetch_configs(const std::string& namespace_id, std::span<SourceConfig> configs,
                                    const NeedsHistoryPredicate& needs_history) {
  const std::string tenant = to_tenant(namespace_id);
  TRYV(read_in_parallel(client_, configs.size(), [&](SourceClient& worker, std::size_t index) {
    return NacosConfigReader(worker, is_v3_, tenant, configs[index]).read(needs_history);
  }));
  for (SourceConfig& config : configs) {
    if (config.history.empty() || config.history.front().time != Timestamp{}) continue;
    TRY(const Timestamp start, find_history_start(namespace_id));
    const Timestamp end = config.history.size() > 1 ? config.history[1].time : config.release.time;
    config.history.front().time = std::min(start, end);
  }
  return {};
}

Result<Timestamp> NacosClient::find_history_start(const std::string& namespace_id) {
  constexpr std::size_t kMaxConfigs = 1000;  // any row is a bound, so a sample will do
  if (const auto known = history_starts_.find(namespace_id); known != history_starts_.end()) return known->second;
  TRY(const std::vector<NacosConfigId> names, list_configs(namespace_id));
  std::vector<Timestamp> starts(std::min(names.size(), kMaxConfigs) + 1, Timestamp::max());
  TRYV(read_in_parallel(client_, starts.size() - 1, [&](SourceClient& worker, std::size_t index) -> Result<> {
    const NacosConfigId& name = names[index];
    const auto rows =
        list_history(worker, is_v3_, nacos_query(is_v3_, to_tenant(namespace_id), name.group, name.data_id));
    if (!rows && rows.error().code != Code::permission_denied) return fail(rows.error());
    if (rows && !rows->empty()) starts[index] = history_time(is_v3_, rows->back());
    return {};
  }));
  return history_starts_[namespace_id] = std::ranges::min(starts);
}

Result<bool> NacosClient::allows_anonymous_read(const NacosConfigId& config_id) {
  const std::string path = (is_v3_ ? "/v3/client/cs/config?" : "/v1/cs/configs?") +
                           nacos_query(is_v3_, to_tenant(config_id.namespace_id), config_id.group, config_id.data_id);
  TRY(const http::ClientResponse response, anonymous_client_.send("GET", path));
  if (response.status == 401 || response.status == 403) return false;
  if (response.status == 404 && !is_v3_) return true;
  if (response.status != 200) return fail(anonymous_client_.response_error(path, response, {}));
  const std::string code = string_field(parse_json_or_null(response.body), "code");
  return !is_v3_ || code == "0" || code == kNacosNotFoundCode;
}

std::string NacosAccounts::name_here(const std::string& user) const {
  constexpr std::string_view kLdapPrefix = "LDAP_";
  if (!user.starts_with(kLdapPrefix) || password_hashes.contains(user.substr(kLdapPrefix.size()))) return user;
  return user.substr(kLdapPrefix.size());
}

std::string NacosAccounts::digest_permissions(const std::string& user) const {
  std::set<std::string> lines;
  for (const auto& [role, members] : members_by_role) {
    if (members.contains(user)) lines.insert(role);
  }
  for (const auto& [role, resource, action] : permissions) {
    if (lines.contains(role)) lines.insert(fmt::format("{} {} {}", role, resource, action));
  }
  return sha256_hex(fmt::to_string(fmt::join(lines, "\n"))).substr(0, 8);
}

Result<NacosAccounts> NacosClient::fetch_accounts() {
  const auto list_path = [&](std::string_view kind) {
    return is_v3_ ? fmt::format("/v3/auth/{}/list?search=accurate", kind)
                  : fmt::format("/v1/auth/{}s?search=accurate", kind);
  };
  NacosAccounts result;
  TRYV(read_nacos_pages(client_, list_path("user"), [&](const json::value& entry) {
    // For each user of LDAP, Nacos stores the hash of one well-known password.
    const std::string user = string_field(entry, "username");
    result.password_hashes.emplace(user, user.starts_with("LDAP_") ? "" : string_field(entry, "password"));
  }));
  TRYV(read_nacos_pages(client_, list_path("role"), [&](const json::value& entry) {
    result.members_by_role[string_field(entry, "role")].insert(string_field(entry, "username"));
  }));
  TRYV(read_nacos_pages(client_, list_path("permission"), [&](const json::value& entry) {
    const std::string resource = string_field(entry, "resource");
    // Before version 3, the default namespace has no name in a resource.
    if (!is_v3_ && resource.starts_with("public:")) return;
    result.permissions.push_back({.role = string_field(entry, "role"),
                                  .resource = resource.starts_with(':') ? "public" + resource : resource,
                                  .action = string_field(entry, "action")});
  }));
  return result;
}

}  // namespace cc::importers
