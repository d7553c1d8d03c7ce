// What a running Nacos tells about a namespace and its clients.
#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "client/importers/verification/questions.h"

namespace cc::verification {

struct NacosName {
  std::string group, data_id;
  auto operator<=>(const NacosName&) const = default;

  std::string text() const { return group + "/" + data_id; }
};

struct NacosConfig {
  bool listed = false;  // otherwise clients only listen to it
  Strings beta_addresses{};
  Strings tags{};  // for which it may have another content
  bool gray_unknown = false;
};

struct NacosCatalog {
  std::string tenant{};  // the namespace, as this server's clients send it
  bool is_version_3 = false;
  std::map<NacosName, NacosConfig> configs{};
  Strings other_namespaces{};  // with configs
  bool knows_clients = false;

  std::string query_1(const NacosName& name) const;  // "dataId=…&group=…&tenant=…"
  std::string query_3(const NacosName& name) const;
};

// `server` is logged in. `id`: of the namespace; "public" for the one without an ID.
Result<NacosCatalog> read_nacos_catalog(Server& server, const std::string& id);

}  // namespace cc::verification
