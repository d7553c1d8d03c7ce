// What a client of Apollo gets, for explanations.
#pragma once

#include "server/service/configs/explain.h"

namespace cc::api::apollo {

// A service::SelectClientSources. requires: the caller may read the application
Task<Result<service::ClientSources>> select_namespace_sources(service::Context& context, const service::Call& call,
                                                              const contract::KeyToExplain& wanted);

}  // namespace cc::api::apollo
