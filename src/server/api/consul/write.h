// PUT and DELETE /v1/kv/…, PUT /v1/txn.
#pragma once

#include "base/async/task.h"
#include "net/http/message/request_response.h"
#include "server/api/protocol.h"
#include "server/service/context.h"

namespace cc::api::consul {

Task<Result<http::Response>> handle_put(service::ServiceContext& services, ProtocolOptions options,
                                        service::RequestContext ctx, http::Request& request);
Task<Result<http::Response>> handle_delete(service::ServiceContext& services, ProtocolOptions options,
                                           service::RequestContext ctx, http::Request& request);
Task<Result<http::Response>> handle_txn(service::ServiceContext& services, ProtocolOptions options,
                                        service::RequestContext ctx, http::Request& request);

}  // namespace cc::api::consul
