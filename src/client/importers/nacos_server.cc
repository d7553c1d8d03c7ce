#include "client/importers/nacos_server.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <ranges>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "client/importers/errors.h"
#include "model/gray.h"

namespace cc::importers {
namespace {

namespace json = boost::json;

constexpr auto kNacosLogin = errors::NacosLoginAdvice{};
constexpr std::size_t kNacosPage = 200;

std::string id_or_public(const std::string& id) {
  return id.empty() ? std::string(kNacosPublicNamespace) : id;
}

Result<Server> nacos_without_login(const Options& options) {
  const std::size_t host = options.url.find("://") + 3, slash = options.url.find('/', host);
  const bool has_path = slash != std::string::npos && slash + 1 < options.url.size();
  return Server::make(has_path ? options.url : options.url.substr(0, slash) + "/nacos", options.ca_file);
}

// The answer without the envelope that some have. Null for 404 and for an empty body.
Result<json::value> find_in_nacos(Server& server, const std::string& path) {
  TRY(const std::optional<std::string> text, server.find(path, kNacosLogin));
  if (!text || trim(*text).empty()) return json::value();
  boost::system::error_code broken;
  json::value answer = json::parse(*text, broken);
  if (broken) return fail(errors::ImportResponseNotJson{.url = server.base() + path.substr(0, path.find('?'))});
  const std::string code = text_of(answer, "code");
  if (code.empty()) return answer;
  if (code != "0" && code != "200") return fail(errors::NacosReportedError{.text = text_of(answer, "message")});
  return std::move(answer.as_object()["data"]);
}

// Passes the items of a list to `take`, but no further page after `limit` items. `path` has a query.
Result<> read_nacos_pages(Server& server, const std::string& path, const std::function<void(const json::value&)>& take,
                          std::size_t limit = std::numeric_limits<std::size_t>::max()) {
  std::string total;
  for (std::size_t page = 1, count = 0; count < limit; ++page) {
    TRY(const json::value answer,
        find_in_nacos(server, fmt::format("{}&pageNo={}&pageSize={}", path, page, kNacosPage)));
    if (!answer.is_object())
      return fail(errors::ImportSourceNotFound{.url = server.base() + path.substr(0, path.find('?'))});
    if (page == 1) total = text_of(answer, "totalCount");
    if (total != text_of(answer, "totalCount")) return fail(errors::NacosChangedDuringImport{});
    const json::array& items = array_of(answer, "pageItems");
    std::ranges::for_each(items, take);
    count += items.size();
    if (count >= parse_uint(total, "totalCount").value_or(0)) break;
    if (items.empty()) return fail(errors::NacosChangedDuringImport{});
  }
  return {};
}

std::string nacos_query(bool is_version_3, std::string_view tenant, std::string_view group, std::string_view data_id) {
  return fmt::format("dataId={}&{}={}&{}={}", percent_encode(data_id), is_version_3 ? "groupName" : "group",
                     percent_encode(group), is_version_3 ? "namespaceId" : "tenant", percent_encode(tenant));
}

// Nacos decrypts a content if it has the plugin. The MD5 is that of the stored text, so it shows whether it did.
std::string key_if_still_encrypted(const json::value& detail) {
  return md5_hex(text_of(detail, "content")) == text_of(detail, "md5") ? text_of(detail, "encryptedDataKey") : "";
}

// Reads one config.
class NacosConfigReader {
 public:
  NacosConfigReader(Server& server, bool is_nacos_3, const std::string& tenant, Config& config)
      : server_(server), is_nacos_3_(is_nacos_3), tenant_(tenant), config_(config) {}

  Result<> read(const NeedsHistory& needs_history) {
    TRY(const json::value detail, find_in_nacos(server_, path("/v1/cs/configs?show=all&", "/v3/admin/cs/config?")));
    config_.is_released = detail.is_object();
    if (!config_.is_released) return {};
    const std::string type = text_of(detail, "type"), tags = text_of(detail, "configTags");
    config_.content = text_of(detail, "content");
    config_.declared_type = type.empty() ? "text" : type;
    config_.encrypted_data_key = key_if_still_encrypted(detail);
    config_.secret = is_encrypted_in_nacos(data_id_of(config_));
    config_.format =
        config_.encrypted_data_key.empty() ? format_of_nacos(type, data_id_of(config_), config_.content) : Format::text;
    config_.release = {.author = text_of(detail, "createUser"),
                       .time = time_of(detail, "modifyTime"),
                       .comment = joined_description({text_of(detail, "desc"), tags.empty() ? "" : "tags: " + tags})};
    Result<> more = read_history_and_grays(needs_history(config_));
    // A repetition would find the config unchanged, and not add its history. So a passing fault must stop the import.
    if (more || (more.error().code != Code::permission_denied && more.error().code != Code::not_found)) return more;
    config_.left_behind.emplace_back(errors::ImportDetailsUnreadable{.cause = more.error()});
    return {};
  }

 private:
  std::string path(const char* older, const char* of_nacos_3) const {
    return (is_nacos_3_ ? of_nacos_3 : older) +
           nacos_query(is_nacos_3_, tenant_, group_of(config_), data_id_of(config_));
  }
  Result<json::value> detail_of(const json::value& row) {
    return find_in_nacos(
        server_, path("/v1/cs/history?", "/v3/admin/cs/history?") + "&nid=" + percent_encode(text_of(row, "id")));
  }
  // Derby pads it with blanks.
  static std::string operation_of(const json::value& row) { return std::string(trim(text_of(row, "opType"))); }

  Result<> read_history_and_grays(bool with_history) {
    json::array formal, gray;  // newest first
    TRYV(read_nacos_pages(
        server_, path("/v1/cs/history?search=accurate&", "/v3/admin/cs/history/list?"),
        [&](const json::value& row) { (text_of(row, "publishType") == "gray" ? gray : formal).push_back(row); },
        kLongestHistory));
    if (with_history) TRYV(read_earlier(formal));
    std::vector<Gray> grays;
    TRYV(read_beta(grays));
    TRYV(read_tags(gray, grays));
    if (!grays.empty() && !config_.encrypted_data_key.empty()) {
      config_.left_behind.emplace_back(errors::ImportGrayEncrypted{});
      grays.clear();
    }
    config_.grays = std::move(grays);
    return {};
  }

  // The row of an update or a deletion has its author and time, but the content from before it.
  Result<> read_earlier(const json::array& rows) {
    std::optional<SourceRelease> before;  // unknown if Nacos has deleted the older rows
    for (const json::value& row : std::views::reverse(rows)) {
      const Wall time = time_of(row, is_nacos_3_ ? "modifyTime" : "lastModifiedTime");
      if (operation_of(row) != "I") {
        TRY(const json::value detail, detail_of(row));
        SourceRelease release = before.value_or(SourceRelease{.time = time});
        release.content = text_of(detail, "content");
        release.encrypted_data_key = key_if_still_encrypted(detail);
        if (detail.is_object()) config_.earlier.push_back(std::move(release));
      }
      before = {.author = text_of(row, "srcUser"), .time = time};
    }
    if (!before) return {};
    config_.release.author = before->author;
    config_.release.time = before->time;
    return {};
  }

  Result<> read_beta(std::vector<Gray>& grays) {
    TRY(const json::value found,
        find_in_nacos(server_, path("/v1/cs/configs?beta=true&", "/v3/admin/cs/config/beta?")));
    boost::system::error_code broken;
    const std::string addresses =
        is_nacos_3_ ? text_of(json::parse(text_of(found, "grayRule"), broken), "expr") : text_of(found, "betaIps");
    Gray beta{.name = "beta", .content = text_of(found, "content")};
    for (const std::string_view each : split(addresses, ',')) {
      if (!trim(each).empty()) beta.addresses.emplace_back(trim(each));
    }
    // Without addresses it reaches no client there, and would reach all here.
    if (!beta.addresses.empty()) grays.push_back(std::move(beta));
    return {};
  }

  // Only the history names the tags, and only the read of version 1 returns their contents.
  Result<> read_tags(const json::array& rows, std::vector<Gray>& grays) {
    constexpr std::string_view kOfTag = "tag_";
    std::set<std::string> seen{"beta"};
    for (const json::value& row : rows) {
      TRY(const json::value named, text_of(row, "grayName").empty() ? detail_of(row) : Result<json::value>(row));
      const std::string name = text_of(named, "grayName");
      if (name.empty() || !seen.insert(name).second || operation_of(row) == "D") continue;
      if (!name.starts_with(kOfTag)) {
        config_.left_behind.emplace_back(errors::ImportGrayUnknownRule{.name = name});
        continue;
      }
      const std::string tag = name.substr(kOfTag.size());
      const std::string query = nacos_query(false, tenant_, group_of(config_), data_id_of(config_));
      TRY(std::optional<std::string> content,
          server_.find(fmt::format("/v1/cs/configs?{}&tag={}", query, percent_encode(tag)), kNacosLogin));
      if (!content) continue;
      grays.push_back({.name = "tag-" + (check_gray_name("tag-" + tag) ? tag : md5_hex(tag)),
                       .content = *std::move(content),
                       .labels = {"Vipserver-Tag=" + tag}});
    }
    return {};
  }

  Server& server_;
  bool is_nacos_3_;
  const std::string& tenant_;
  Config& config_;
};

}  // namespace

Result<Server> connect_to_nacos(const Options& options) {
  TRY(Server server, nacos_without_login(options));
  if (options.user.empty()) return server;
  const std::string form =
      fmt::format("username={}&password={}", percent_encode(options.user), percent_encode(options.password));
  for (const char* const path : {"/v3/auth/user/login", "/v1/auth/users/login", "/v1/auth/login"}) {
    TRY(const http::ClientResponse answer,
        server.send("POST", path, form, {{"Content-Type", "application/x-www-form-urlencoded"}}));
    if (answer.status == 404 || answer.status == 405 || answer.status == 501) continue;
    boost::system::error_code broken;
    const std::string token = text_of(json::parse(answer.body, broken), "accessToken");
    if (answer.status != 200 || token.empty()) {
      Error refused = server.refused(path, answer, errors::NacosAccessAdvice{});
      if (answer.status == 500) refused = std::move(refused).with_advice(errors::NacosWrongPasswordAdvice{});
      return fail(std::move(refused));
    }
    server.add_header("Authorization", "Bearer " + token);
    server.add_header("accessToken", token);
    return server;
  }
  return server;  // it has no authentication
}

std::string_view group_of(const Config& config) {
  return std::string_view(config.source).substr(0, config.source.find('/'));
}

std::string_view data_id_of(const Config& config) {
  return std::string_view(config.source).substr(config.source.find('/') + 1);
}

Result<NacosServer> NacosServer::connect(const Options& options) {
  TRY(Server server, connect_to_nacos(options));
  TRY(Server anonymous, nacos_without_login(options));
  NacosServer nacos(std::move(server), std::move(anonymous));
  TRY(json::value listed, find_in_nacos(nacos.server_, "/v3/admin/core/namespace/list"));
  nacos.is_nacos_3_ = listed.is_array();
  if (!nacos.is_nacos_3_) {
    TRY(listed, find_in_nacos(nacos.server_, "/v1/console/namespaces"));
  }
  if (!listed.is_array()) return fail(errors::NotNacosServer{});
  for (const json::value& each : listed.get_array()) {
    nacos.namespaces_.push_back({.id = id_or_public(text_of(each, "namespace")),
                                 .name = text_of(each, "namespaceShowName"),
                                 .description = text_of(each, "namespaceDesc"),
                                 .has_configs = text_of(each, "configCount") != "0"});
  }
  return nacos;
}

std::string NacosServer::tenant_of(const std::string& id) const {
  return id == kNacosPublicNamespace && !is_nacos_3_ ? "" : id;
}

Result<std::vector<NacosName>> NacosServer::list(const std::string& namespace_id) {
  const bool is_all = namespace_id == "*";
  const std::string path =
      fmt::format("{}?search={}&{}", is_nacos_3_ ? "/v3/admin/cs/config/list" : "/v1/cs/configs",
                  is_all ? "blur" : "accurate", nacos_query(is_nacos_3_, tenant_of(namespace_id), "", ""));
  std::vector<NacosName> names;
  TRYV(read_nacos_pages(server_, path, [&](const json::value& each) {
    names.push_back(
        {.namespace_id = is_all ? id_or_public(text_of(each, is_nacos_3_ ? "namespaceId" : "tenant")) : namespace_id,
         .group = text_of(each, is_nacos_3_ ? "groupName" : "group"),
         .data_id = text_of(each, "dataId"),
         .app_name = text_of(each, "appName")});
  }));
  if (is_all || names.size() <= kNacosPage) return names;
  // A deletion and an addition between two pages keep the total but hide a config, which --prune would delete.
  std::vector<std::string> again;
  TRYV(read_nacos_pages(server_, path, [&](const json::value& each) { again.push_back(text_of(each, "dataId")); }));
  if (!std::ranges::equal(names, again, {}, &NacosName::data_id)) return fail(errors::NacosChangedDuringImport{});
  return names;
}

Result<> NacosServer::read(const std::string& namespace_id, std::span<Config> configs,
                           const NeedsHistory& needs_history) const {
  const std::string tenant = tenant_of(namespace_id);
  return read_in_parallel(server_, configs.size(), [&](Server& own, std::size_t index) {
    return NacosConfigReader(own, is_nacos_3_, tenant, configs[index]).read(needs_history);
  });
}

Result<bool> NacosServer::serves_without_login(const NacosName& name) {
  const std::string path = (is_nacos_3_ ? "/v3/client/cs/config?" : "/v1/cs/configs?") +
                           nacos_query(is_nacos_3_, tenant_of(name.namespace_id), name.group, name.data_id);
  TRY(const http::ClientResponse answer, anonymous_.send("GET", path));
  if (answer.status == 401 || answer.status == 403) return false;
  if (answer.status != 200) return fail(anonymous_.refused(path, answer, {}));
  boost::system::error_code broken;
  return !is_nacos_3_ || text_of(json::parse(answer.body, broken), "code") == "0";
}

Result<NacosAccounts> NacosServer::accounts() {
  const auto path_of = [&](std::string_view what) {
    return is_nacos_3_ ? fmt::format("/v3/auth/{}/list?search=accurate", what)
                       : fmt::format("/v1/auth/{}s?search=accurate", what);
  };
  NacosAccounts all;
  TRYV(read_nacos_pages(server_, path_of("user"), [&](const json::value& each) {
    // For each user of LDAP, Nacos stores the hash of one well-known password.
    const std::string user = text_of(each, "username");
    all.password_hashes.emplace(user, user.starts_with("LDAP_") ? "" : text_of(each, "password"));
  }));
  TRYV(read_nacos_pages(server_, path_of("role"), [&](const json::value& each) {
    all.members[text_of(each, "role")].insert(text_of(each, "username"));
  }));
  TRYV(read_nacos_pages(server_, path_of("permission"), [&](const json::value& each) {
    const std::string resource = text_of(each, "resource");
    // Before version 3, the default namespace has no name in a resource.
    if (!is_nacos_3_ && resource.starts_with("public:")) return;
    all.permissions.push_back({.role = text_of(each, "role"),
                               .resource = resource.starts_with(':') ? "public" + resource : resource,
                               .action = text_of(each, "action")});
  }));
  return all;
}

}  // namespace cc::importers
