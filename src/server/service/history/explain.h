// Explains why a key has its value. Each protocol selects and merges the configs with the same functions that serve its
// clients, and this locates the key in them.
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

// The configs that a client receives, as loaded by load_config_for_display().
struct ClientPropertySources {
  PropertySources sources{};
  std::function<Result<MergedKeys>(const RequestContext&)> merge_properties{};  // It is called on a worker.
  // The client may also receive configs of the shared application that the caller cannot read.
  bool has_hidden_shared_configs = false;
  std::vector<std::string> omitted_config_names{};  // see visible_left_out_names()
  std::string proposed_declaration{};
};
// Selects the sources for RequestContext::instance by the rules of one protocol.
using PropertySourceSelector = Task<Result<ClientPropertySources>> (*)(ServiceContext&, const RequestContext&,
                                                                       const contract::ExplainKeyRequest&);
// The selector for libraries and /v1/merged; with a list of stems, for Spring Cloud Config.
Task<Result<ClientPropertySources>> select_merged_property_sources(ServiceContext& services, const RequestContext& ctx,
                                                                   const contract::ExplainKeyRequest& query);

// Explains query.key, or lists all keys if it is empty. Requires the permission to read the application. Revealed
// values are audited.
Task<Result<contract::ExplainKeyResponse>> explain_key(ServiceContext& services, RequestContext ctx,
                                                       const contract::ExplainKeyRequest& query,
                                                       PropertySourceSelector selector);

}  // namespace cc::service
