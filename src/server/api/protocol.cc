#include "server/api/protocol.h"

#include <array>

#include "server/api/apollo/routes.h"
#include "server/api/authentication.h"
#include "server/api/consul/routes.h"
#include "server/api/errors.h"
#include "server/api/nacos/routes.h"
#include "server/api/probe/proxy_probe.h"
#include "server/api/session_cookie.h"
#include "server/api/spring/routes.h"

namespace cc::api {

std::span<const Protocol* const> protocols() {
  static constexpr std::array kProtocols{&consul::kProtocol, &apollo::kProtocol, &spring::kProtocol, &nacos::kProtocol};
  return kProtocols;
}

Result<> admit_large_body(service::ServiceContext& services, const http::Request& request) {
  // doctor only needs to see that the rejection came from a node, so it is not audited.
  if (request.path().starts_with(probe::kProxyProbePath)) return fail(errors::LoginRequiredForLargeBody{});
  for (const Protocol* protocol : protocols()) {
    if (protocol->uses_custom_auth == nullptr || !protocol->uses_custom_auth(request.path())) continue;
    const std::optional<std::string> credential = protocol->extract_credential(services, request);
    return credential ? admit_large_body(services, request, *credential) : Result<>();
  }
  TRY(const Authorization authorization, extract_authorization(services, request));
  return admit_large_body(services, request, authorization.header_value());
}

}  // namespace cc::api
