#include "importers/verification/nacos_catalog.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "importers/errors.h"
#include "model/name_mappings.h"

namespace cc::verification {
namespace {

namespace json = boost::json;

constexpr auto kLoginAdvice = errors::NacosLoginAdvice{};
constexpr std::size_t kListPageSize = 500;  // the largest page of a history
constexpr std::string_view kTagGrayPrefix = "tag_";

std::string tenant_to_namespace_id(std::string_view tenant) {
  return std::string(tenant.empty() ? kNacosPublicNamespace : tenant);
}

class NacosCatalogReader {
 public:
  NacosCatalogReader(SourceClient& server, const std::string& id) : server_(server), namespace_id_(id) {}

  Result<NacosCatalog> read() && {
    TRYV(list_namespaces());
    TRY(const json::array items, read_pages(server_, list_path(catalog_.tenant)));
    for (const json::value& entry : items)
      catalog_.configs[{string_field(entry, is_v3() ? "groupName" : "group"), string_field(entry, "dataId")}]
          .is_listed = true;
    // Pages that have shifted repeat a config, and leave out another one.
    if (catalog_.configs.size() != items.size()) return fail(errors::NacosChangedDuringImport{});
    // Only an administrator may list clients, and Nacos 1 cannot.
    catalog_.has_client_list = list_clients().value_or(false);
    std::vector<std::pair<const NacosConfigName, NacosCatalogEntry>*> entries;
    entries.reserve(catalog_.configs.size());
    for (auto& entry : catalog_.configs)
      entries.push_back(&entry);
    TRYV(read_in_parallel(server_, entries.size(), [&](SourceClient& worker, std::size_t index) {
      auto& [name, config] = *entries[index];
      if (!read_beta(worker, name, config) || !read_tags(worker, name, config)) config.is_gray_state_unknown = true;
      return Result<>();
    }));
    return std::move(catalog_);
  }

 private:
  bool is_v3() const { return catalog_.is_v3; }
  // Version 3 wraps each response.
  const json::value& payload(const json::value& response) const {
    return is_v3() ? member_or_null(response, "data") : response;
  }

  std::string list_path(const std::string& tenant) const {
    return (is_v3() ? "/v3/admin/cs/config/list?dataId=&groupName=&namespaceId="
                    : "/v1/cs/configs?dataId=&group=&tenant=") +
           percent_encode(tenant) + (tenant == "*" ? "&search=blur" : "&search=accurate");
  }

  Result<json::array> read_pages(SourceClient& server, const std::string& path) const {
    json::array entries;
    for (std::size_t page = 1;; ++page) {
      TRY(const json::value response,
          server.get_json(fmt::format("{}&pageNo={}&pageSize={}", path, page, kListPageSize), kLoginAdvice));
      TRY(const std::uint64_t total, parse_uint(string_field(payload(response), "totalCount"), "totalCount"));
      const json::array& items = array_or_empty(payload(response), "pageItems");
      entries.insert(entries.end(), items.begin(), items.end());
      if (entries.size() >= total) return entries;
      if (items.empty()) return fail(errors::NacosChangedDuringImport{});
    }
  }

  Result<> list_namespaces() {
    TRY(std::optional<json::value> list, server_.try_get_json("/v3/admin/core/namespace/list", kLoginAdvice));
    catalog_.is_v3 = list.has_value();
    if (!list) {
      TRY(list, server_.try_get_json("/v1/console/namespaces", kLoginAdvice));
    }
    if (!list) return fail(errors::NotNacosServer{});
    catalog_.tenant = namespace_id_ == kNacosPublicNamespace && !is_v3() ? "" : namespace_id_;
    std::uint64_t listed_count = 0;
    for (const json::value& entry : array_or_empty(*list, "data")) {
      listed_count += parse_uint(string_field(entry, "configCount"), "configCount").value_or(0);
      const std::string id = tenant_to_namespace_id(string_field(entry, "namespace"));
      seen_namespaces_.insert(id);
      if (id != namespace_id_ && string_field(entry, "configCount") != "0") catalog_.other_namespaces.insert(id);
    }
    // A namespace that was never created is in no list. Only an administrator can search all namespaces.
    const Result<json::value> first = server_.get_json(list_path("*") + "&pageNo=1&pageSize=1");
    if (!first || parse_uint(string_field(payload(*first), "totalCount"), "totalCount").value_or(0) <= listed_count)
      return {};
    TRY(const json::array entries, read_pages(server_, list_path("*")));
    for (const json::value& entry : entries)
      catalog_.other_namespaces.insert(tenant_to_namespace_id(string_field(entry, is_v3() ? "namespaceId" : "tenant")));
    catalog_.other_namespaces.erase(namespace_id_);
    return {};
  }

  // The clients that are connected to this node, and the configs to which they listen. Returns whether there are any.
  Result<bool> list_clients() {
    TRY(const json::value response,
        server_.get_json(is_v3() ? "/v3/admin/core/loader/current" : "/v2/core/loader/current"));
    if (!payload(response).is_object()) return false;
    std::map<std::string, StringSet> tags;  // by address
    for (const auto& connection : payload(response).get_object()) {
      StringSet& client_tags = tags[string_field(member_or_null(connection.value(), "metaInfo"), "clientIp")];
      for (const char* const labels : {"labels", "appLabels"})
        client_tags.insert(string_field(member_or_null(connection.value(), labels), "Vipserver-Tag"));
      client_tags.erase("");
    }
    const std::vector<std::pair<std::string, StringSet>> clients(tags.begin(), tags.end());
    std::vector<json::value> listeners(clients.size());
    const auto fetch_listeners = [&](SourceClient& worker, std::size_t index) -> Result<> {
      TRY(listeners[index], worker.get_json(fmt::format("{}/cs/listener?all=true&ip={}", is_v3() ? "/v3/admin" : "/v1",
                                                        percent_encode(clients[index].first))));
      return {};
    };
    TRYV(read_in_parallel(server_, clients.size(), fetch_listeners));
    for (std::size_t index = 0; index < clients.size(); ++index) {
      // The second name is spelled so in Nacos.
      const json::object* const keys =
          member_or_null(payload(listeners[index]), is_v3() ? "listenersStatus" : "lisentersGroupkeyStatus")
              .if_object();
      if (keys == nullptr) continue;
      for (const auto& entry : *keys)
        TRYV(add_listener(entry.key(), clients[index].second));
    }
    return !clients.empty();
  }

  // `key`: dataId+group, or dataId+group+tenant.
  Result<> add_listener(std::string_view key, const StringSet& tags) {
    std::vector<std::string> parts;
    for (const std::string_view entry : split(key, '+')) {
      TRY(parts.emplace_back(), percent_decode(entry));
    }
    parts.resize(3);
    const std::string id = tenant_to_namespace_id(parts[2]);
    if (id == namespace_id_) {
      catalog_.configs[{parts[1], parts[0]}].tags.insert(tags.begin(), tags.end());
    } else if (seen_namespaces_.insert(id).second) {  // it was never created, but may have configs
      TRY(const json::value first, server_.get_json(list_path(parts[2]) + "&pageNo=1&pageSize=1"));
      if (!array_or_empty(payload(first), "pageItems").empty()) catalog_.other_namespaces.insert(id);
    }
    return {};
  }

  Result<> read_beta(SourceClient& server, const NacosConfigName& name, NacosCatalogEntry& config) const {
    TRY(const std::optional<json::value> response,
        server.try_get_json(is_v3() ? "/v3/admin/cs/config/beta?" + catalog_.v3_query_string(name)
                                    : "/v1/cs/configs?beta=true&" + catalog_.v1_query_string(name)));
    if (!response) return {};
    // Nacos 1 and 2 report their errors with the status 200.
    if (const std::string code = string_field(*response, "code"); code != "0" && code != "200")
      return fail(Code::unavailable, escape_unprintable(string_field(*response, "message")));
    const json::value beta = member_or_null(*response, "data");
    const std::string addresses = is_v3() ? string_field(parse_json_or_null(string_field(beta, "grayRule")), "expr")
                                          : string_field(beta, "betaIps");
    for (const std::string_view entry : split(addresses, ',')) {
      if (!trim(entry).empty()) config.beta_ips.emplace(trim(entry));
    }
    return {};
  }

  // Only the history shows tags. In version 3, only the details of its entries do.
  Result<> read_tags(SourceClient& server, const NacosConfigName& name, NacosCatalogEntry& config) const {
    TRY(const json::array history,
        read_pages(server, is_v3() ? "/v3/admin/cs/history/list?" + catalog_.v3_query_string(name)
                                   : "/v1/cs/history?search=accurate&" + catalog_.v1_query_string(name)));
    StringSet seen{"beta"};
    for (const json::value& entry : history) {  // the latest first
      if (string_field(entry, "publishType") != "gray") continue;
      std::string gray_name = string_field(entry, "grayName");
      if (is_v3()) {
        TRY(const json::value details,
            server.get_json(fmt::format("/v3/admin/cs/history?{}&nid={}", catalog_.v3_query_string(name),
                                        percent_encode(string_field(entry, "id")))));
        gray_name = string_field(payload(details), "grayName");
      }
      if (!seen.insert(gray_name).second || trim(string_field(entry, "opType")) == "D") continue;
      if (gray_name.starts_with(kTagGrayPrefix)) {
        config.tags.insert(gray_name.substr(kTagGrayPrefix.size()));
      } else if (!gray_name.empty()) {  // a plugin has its own rules
        config.is_gray_state_unknown = true;
      }
    }
    return {};
  }

  SourceClient& server_;
  const std::string& namespace_id_;
  StringSet seen_namespaces_;
  NacosCatalog catalog_;
};

}  // namespace

std::string NacosCatalog::v1_query_string(const NacosConfigName& name) const {
  return fmt::format("dataId={}&group={}&tenant={}", percent_encode(name.data_id), percent_encode(name.group),
                     percent_encode(tenant));
}

std::string NacosCatalog::v3_query_string(const NacosConfigName& name) const {
  return fmt::format("dataId={}&groupName={}&namespaceId={}", percent_encode(name.data_id), percent_encode(name.group),
                     percent_encode(tenant));
}

Result<NacosCatalog> read_nacos_catalog(SourceClient& client, const std::string& namespace_id) {
  return NacosCatalogReader(client, namespace_id).read();
}

}  // namespace cc::verification
