#include "server/api/nacos/handler.h"

#include <optional>
#include <utility>

#include "server/api/authentication.h"
#include "server/api/forwarding.h"
#include "server/api/nacos/configs.h"

namespace cc::api::nacos {
namespace {

Task<Result<http::Response>> authenticate_and_act(RouteContext& shared, Act act, Version version,
                                                  http::Request& request) {
  service::Context& context = shared.context;
  const Parameters parameters(request);
  if (!parameters.is_valid())
    co_return fail(Code::invalid_argument,
                   "The multipart form is invalid or incomplete: send it as curl -F does, or send "
                   "application/x-www-form-urlencoded");
  Credential credential = parameters.credential();
  std::string authorization = std::move(credential.authorization);
  std::optional<service::Current> current;
  if (!is_read(request)) {
    CO_TRY(current, co_await service::await_current(
                        context, {.authorization = authorization, .address = request.remote_address}));
  }
  if (credential.needs_login()) {
    CO_TRY(authorization, co_await shared.logins.log_in(call_without_caller(context, request), std::move(credential)));
  }
  CO_TRY(service::Call call, call_of(context, request, authorization));
  if (current) current->give_to(call);
  CO_TRYV(refuse_unsupported([&](std::string_view name) { return parameters.get(name); }));
  Exchange exchange{.context = context,
                    .names = *shared.names,
                    .request = request,
                    .parameters = parameters,
                    .version = version,
                    .authorization = std::move(authorization),
                    .call = std::move(call)};
  co_return co_await act(exchange);
}

Task<http::Response> respond(RouteContext& shared, Act act, Version version, http::Request& request) {
  auto response = co_await authenticate_and_act(shared, act, version, request);
  if (response) co_return *std::move(response);
  // For a client 404 means a deleted config; here the environment is missing.
  if (response.error().code == Code::not_found) response.error().code = Code::invalid_argument;
  co_return error_answer(version, response.error());
}

}  // namespace

http::Handler change_handler_of(const RouteContextPtr& shared, Act act, Version version) {
  return at_voter(shared->context, handler_of(shared, act, version),
                  [version](const Error& error, const http::Request&) { return error_answer(version, error); });
}

http::Handler handler_of(RouteContextPtr shared, Act act, Version version) {
  return [shared = std::move(shared), act, version](http::Request& request) {
    return respond(*shared, act, version, request);
  };
}

}  // namespace cc::api::nacos
