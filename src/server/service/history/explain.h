// Why a key has its value. The protocols select and merge the configs, with the functions that serve their clients;
// this finds the key in them.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/explain.h"
#include "server/service/context.h"
#include "server/service/reads/property_sources.h"

namespace cc::service {

// What a client gets. The configs are those of load_config_for_display().
struct ClientSources {
  PropertySources sources{};
  std::function<FlatKeyValues()> merge_keys{};  // its keys and values; called on a worker
  bool has_hidden_shared_configs =
      false;  // it may also get configs of the shared application, which the caller may not read
  std::vector<std::string> omitted_config_names{};  // see apply_config_selection()
};
// The sources for RequestContext::instance.
using ClientSourceSelector = Task<Result<ClientSources>> (*)(ServiceContext&, const RequestContext&,
                                                             const contract::ExplainKeyRequest&);
// For clients of Spring Cloud Config, and of /v1/merged.
Task<Result<ClientSources>> select_merged_sources(ServiceContext& services, const RequestContext& ctx,
                                                  const contract::ExplainKeyRequest& query);

// Without a key, it lists all keys. Requires the permission to read the application. Revealed values are audited.
Task<Result<contract::ExplainKeyResponse>> explain_key(ServiceContext& services, RequestContext ctx,
                                                       const contract::ExplainKeyRequest& query,
                                                       ClientSourceSelector selector);

}  // namespace cc::service
