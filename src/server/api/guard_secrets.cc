#include "server/api/guard_secrets.h"

#include "server/api/authentication.h"
#include "server/service/secrets/secret_access.h"

namespace cc::api {

Task<> guard_secrets(service::ServiceContext& services, const http::Request& request, http::Response& response) {
  const bool is_invalid = response.status == 400 || response.status == 413;
  const Result<> closed = co_await service::finish_secret_audit(
      services, make_unauthenticated_context(services, request), response.config_release(), is_invalid);
  if (!closed) response = http::Response::error(closed.error(), request.request_id);
  response.add_header("Cache-Control", "no-store, no-transform");
}

}  // namespace cc::api
