#include "client/importers/verification/nacos_catalog.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "client/importers/errors.h"
#include "model/name_mappings.h"

namespace cc::verification {
namespace {

namespace json = boost::json;
using importers::array_of;
using importers::text_of;

constexpr auto kLoginAdvice = errors::NacosLoginAdvice{};
constexpr std::size_t kListPage = 500;  // the largest page of a history
constexpr std::string_view kGrayNameOfTag = "tag_";

std::string id_of_tenant(std::string_view tenant) {
  return std::string(tenant.empty() ? kNacosPublicNamespace : tenant);
}

class NacosLister {
 public:
  NacosLister(Server& server, const std::string& id) : server_(server), id_(id) {}

  Result<NacosCatalog> read() && {
    TRYV(list_namespaces());
    TRY(const json::array items, read_pages(server_, list_path(catalog_.tenant)));
    for (const json::value& each : items)
      catalog_.configs[{text_of(each, is_3() ? "groupName" : "group"), text_of(each, "dataId")}].listed = true;
    // Pages that have shifted repeat a config, and leave out another one.
    if (catalog_.configs.size() != items.size()) return fail(errors::NacosChangedDuringImport{});
    // Only an administrator may list clients, and Nacos 1 cannot.
    catalog_.knows_clients = list_clients().value_or(false);
    std::vector<std::pair<const NacosName, NacosConfig>*> all;
    all.reserve(catalog_.configs.size());
    for (auto& each : catalog_.configs)
      all.push_back(&each);
    TRYV(read_in_parallel(server_, all.size(), [&](Server& own, std::size_t index) {
      auto& [name, config] = *all[index];
      if (!read_beta(own, name, config) || !read_tags(own, name, config)) config.gray_unknown = true;
      return Result<>();
    }));
    return std::move(catalog_);
  }

 private:
  bool is_3() const { return catalog_.is_version_3; }
  // Version 3 wraps each response.
  const json::value& payload(const json::value& response) const {
    return is_3() ? member_in(response, "data") : response;
  }

  std::string list_path(const std::string& tenant) const {
    return (is_3() ? "/v3/admin/cs/config/list?dataId=&groupName=&namespaceId="
                   : "/v1/cs/configs?dataId=&group=&tenant=") +
           percent_encode(tenant) + (tenant == "*" ? "&search=blur" : "&search=accurate");
  }

  Result<json::array> read_pages(Server& server, const std::string& path) const {
    json::array all;
    for (std::size_t page = 1;; ++page) {
      TRY(const json::value response,
          server.get_json(fmt::format("{}&pageNo={}&pageSize={}", path, page, kListPage), kLoginAdvice));
      TRY(const std::uint64_t total, parse_uint(text_of(payload(response), "totalCount"), "totalCount"));
      const json::array& items = array_of(payload(response), "pageItems");
      all.insert(all.end(), items.begin(), items.end());
      if (all.size() >= total) return all;
      if (items.empty()) return fail(errors::NacosChangedDuringImport{});
    }
  }

  Result<> list_namespaces() {
    TRY(std::optional<json::value> list, server_.find_json("/v3/admin/core/namespace/list", kLoginAdvice));
    catalog_.is_version_3 = list.has_value();
    if (!list) {
      TRY(list, server_.find_json("/v1/console/namespaces", kLoginAdvice));
    }
    if (!list) return fail(errors::NotNacosServer{});
    catalog_.tenant = id_ == kNacosPublicNamespace && !is_3() ? "" : id_;
    std::uint64_t in_listed = 0;
    for (const json::value& each : array_of(*list, "data")) {
      in_listed += parse_uint(text_of(each, "configCount"), "configCount").value_or(0);
      const std::string id = id_of_tenant(text_of(each, "namespace"));
      seen_namespaces_.insert(id);
      if (id != id_ && text_of(each, "configCount") != "0") catalog_.other_namespaces.insert(id);
    }
    // A namespace that was never created is in no list. Only an administrator can search all namespaces.
    const Result<json::value> first = server_.get_json(list_path("*") + "&pageNo=1&pageSize=1");
    if (!first || parse_uint(text_of(payload(*first), "totalCount"), "totalCount").value_or(0) <= in_listed) return {};
    TRY(const json::array all, read_pages(server_, list_path("*")));
    for (const json::value& each : all)
      catalog_.other_namespaces.insert(id_of_tenant(text_of(each, is_3() ? "namespaceId" : "tenant")));
    catalog_.other_namespaces.erase(id_);
    return {};
  }

  // The clients that are connected to this node, and the configs to which they listen. Returns whether there are any.
  Result<bool> list_clients() {
    TRY(const json::value response,
        server_.get_json(is_3() ? "/v3/admin/core/loader/current" : "/v2/core/loader/current"));
    if (!payload(response).is_object()) return false;
    std::map<std::string, Strings> tags;  // by address
    for (const auto& connection : payload(response).get_object()) {
      Strings& own = tags[text_of(member_in(connection.value(), "metaInfo"), "clientIp")];
      for (const char* const labels : {"labels", "appLabels"})
        own.insert(text_of(member_in(connection.value(), labels), "Vipserver-Tag"));
      own.erase("");
    }
    const std::vector<std::pair<std::string, Strings>> clients(tags.begin(), tags.end());
    std::vector<json::value> listened(clients.size());
    const auto ask_listeners = [&](Server& own, std::size_t index) -> Result<> {
      TRY(listened[index], own.get_json(fmt::format("{}/cs/listener?all=true&ip={}", is_3() ? "/v3/admin" : "/v1",
                                                    percent_encode(clients[index].first))));
      return {};
    };
    TRYV(read_in_parallel(server_, clients.size(), ask_listeners));
    for (std::size_t index = 0; index < clients.size(); ++index) {
      // The second name is spelled so in Nacos.
      const json::object* const keys =
          member_in(payload(listened[index]), is_3() ? "listenersStatus" : "lisentersGroupkeyStatus").if_object();
      if (keys == nullptr) continue;
      for (const auto& each : *keys)
        TRYV(note_listener(each.key(), clients[index].second));
    }
    return !clients.empty();
  }

  // `key`: dataId+group, or dataId+group+tenant.
  Result<> note_listener(std::string_view key, const Strings& tags) {
    std::vector<std::string> parts;
    for (const std::string_view each : split(key, '+')) {
      TRY(parts.emplace_back(), percent_decode(each));
    }
    parts.resize(3);
    const std::string id = id_of_tenant(parts[2]);
    if (id == id_) {
      catalog_.configs[{parts[1], parts[0]}].tags.insert(tags.begin(), tags.end());
    } else if (seen_namespaces_.insert(id).second) {  // it was never created, but may have configs
      TRY(const json::value first, server_.get_json(list_path(parts[2]) + "&pageNo=1&pageSize=1"));
      if (!array_of(payload(first), "pageItems").empty()) catalog_.other_namespaces.insert(id);
    }
    return {};
  }

  Result<> read_beta(Server& server, const NacosName& name, NacosConfig& config) const {
    TRY(const std::optional<json::value> response,
        server.find_json(is_3() ? "/v3/admin/cs/config/beta?" + catalog_.query_3(name)
                                : "/v1/cs/configs?beta=true&" + catalog_.query_1(name)));
    if (!response) return {};
    // Nacos 1 and 2 report their errors with the status 200.
    if (const std::string code = text_of(*response, "code"); code != "0" && code != "200")
      return fail(Code::unavailable, printable(text_of(*response, "message")));
    const json::value beta = member_in(*response, "data");
    const std::string addresses =
        is_3() ? text_of(json_in(text_of(beta, "grayRule")), "expr") : text_of(beta, "betaIps");
    for (const std::string_view each : split(addresses, ',')) {
      if (!trim(each).empty()) config.beta_addresses.emplace(trim(each));
    }
    return {};
  }

  // Only the history shows tags. In version 3, only the details of its entries do.
  Result<> read_tags(Server& server, const NacosName& name, NacosConfig& config) const {
    TRY(const json::array history,
        read_pages(server, is_3() ? "/v3/admin/cs/history/list?" + catalog_.query_3(name)
                                  : "/v1/cs/history?search=accurate&" + catalog_.query_1(name)));
    Strings seen{"beta"};
    for (const json::value& each : history) {  // the newest first
      if (text_of(each, "publishType") != "gray") continue;
      std::string gray_name = text_of(each, "grayName");
      if (is_3()) {
        TRY(const json::value details,
            server.get_json(fmt::format("/v3/admin/cs/history?{}&nid={}", catalog_.query_3(name),
                                        percent_encode(text_of(each, "id")))));
        gray_name = text_of(payload(details), "grayName");
      }
      if (!seen.insert(gray_name).second || trim(text_of(each, "opType")) == "D") continue;
      if (gray_name.starts_with(kGrayNameOfTag)) {
        config.tags.insert(gray_name.substr(kGrayNameOfTag.size()));
      } else if (!gray_name.empty()) {  // a plugin has its own rules
        config.gray_unknown = true;
      }
    }
    return {};
  }

  Server& server_;
  const std::string& id_;
  Strings seen_namespaces_;
  NacosCatalog catalog_;
};

}  // namespace

std::string NacosCatalog::query_1(const NacosName& name) const {
  return fmt::format("dataId={}&group={}&tenant={}", percent_encode(name.data_id), percent_encode(name.group),
                     percent_encode(tenant));
}

std::string NacosCatalog::query_3(const NacosName& name) const {
  return fmt::format("dataId={}&groupName={}&namespaceId={}", percent_encode(name.data_id), percent_encode(name.group),
                     percent_encode(tenant));
}

Result<NacosCatalog> read_nacos_catalog(Server& server, const std::string& id) {
  return NacosLister(server, id).read();
}

}  // namespace cc::verification
