#include "server/api/secret_response_filter.h"

#include "server/api/authentication.h"
#include "server/service/secrets/secret_access.h"

namespace cc::api {

Task<> filter_secret_response(service::ServiceContext& services, const http::Request& request,
                              http::Response& response) {
  const bool is_invalid = response.status == 400 || response.status == 413;
  const Result<> closed = co_await service::finalize_reveal_audit(
      services, make_unauthenticated_context(services, request), response.body_release(), is_invalid);
  if (!closed) response = http::Response::error(closed.error(), request.request_id);
  response.add_header("Cache-Control", "no-store, no-transform");
}

}  // namespace cc::api
