// Determines which configs an Apollo client receives, for the explain API.
#pragma once

#include "server/service/history/explain.h"

namespace cc::api::apollo {

// Implements service::PropertySourceSelector. Requires that the caller may read the application.
Task<Result<service::ClientPropertySources>> select_namespace_sources(service::ServiceContext& services,
                                                                      const service::RequestContext& ctx,
                                                                      const contract::ExplainKeyRequest& request);

}  // namespace cc::api::apollo
