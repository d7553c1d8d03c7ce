// What a client of Apollo gets, for explanations.
#pragma once

#include "server/service/history/explain.h"

namespace cc::api::apollo {

// A service::ClientSourceSelector. requires: the caller may read the application
Task<Result<service::ClientSources>> select_namespace_sources(service::ServiceContext& services,
                                                              const service::RequestContext& ctx,
                                                              const contract::ExplainKeyRequest& request);

}  // namespace cc::api::apollo
