#include "server/api/native/handler.h"
#include "server/api/native/routes.h"
#include "server/service/secrets/key_rotation.h"

namespace cc::api::native {
namespace {

http::Response encryption_answer(const service::EncryptionStatus& status) {
  return json_response(200, {{"keys", status.keys}, {"current", status.current}});
}

Task<Result<http::Response>> read_encryption(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRY(const auto status, co_await service::encryption_status(context, call));
  co_return encryption_answer(status);
}

Task<Result<http::Response>> rotate(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const auto status, co_await service::rotate_encryption(context, call));
  co_return encryption_answer(status);
}

}  // namespace

void add_encryption_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/encryption", authenticated(context, read_encryption));
  router.add(http::Method::post, "/v1/encryption/rotate", authenticated(context, rotate));
}

}  // namespace cc::api::native
