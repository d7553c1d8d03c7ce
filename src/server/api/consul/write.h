// PUT and DELETE /v1/kv/…, PUT /v1/txn.
#pragma once

#include "base/async/task.h"
#include "net/http/message/request_response.h"
#include "server/api/consul/options.h"
#include "server/service/context.h"

namespace cc::api::consul {

Task<Result<http::Response>> put(service::Context& context, Options options, service::Call call,
                                 http::Request& request);
Task<Result<http::Response>> remove(service::Context& context, Options options, service::Call call,
                                    http::Request& request);
Task<Result<http::Response>> transact(service::Context& context, Options options, service::Call call,
                                      http::Request& request);

}  // namespace cc::api::consul
