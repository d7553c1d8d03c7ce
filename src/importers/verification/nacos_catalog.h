// Lists the configs and clients of a namespace in a running Nacos.
#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "importers/verification/probes.h"

namespace cc::verification {

struct NacosConfigName {
  std::string group, data_id;
  auto operator<=>(const NacosConfigName&) const = default;

  std::string to_string() const { return group + "/" + data_id; }
};

struct NacosCatalogEntry {
  bool is_listed = false;  // If false, it is known only because clients listen to it.
  StringSet beta_ips{};
  StringSet tags{};  // Tags that may select different content.
  bool is_gray_state_unknown = false;
};

struct NacosCatalog {
  std::string tenant{};  // the namespace, as this server's clients send it
  bool is_v3 = false;
  std::map<NacosConfigName, NacosCatalogEntry> configs{};
  StringSet other_namespaces{};  // Only those that contain configs.
  bool has_client_list = false;

  std::string v1_query_string(const NacosConfigName& name) const;  // "dataId=…&group=…&tenant=…"
  std::string v3_query_string(const NacosConfigName& name) const;
};

// `client` must be logged in. Pass "public" for the default namespace.
Result<NacosCatalog> read_nacos_catalog(SourceClient& client, const std::string& namespace_id);

}  // namespace cc::verification
