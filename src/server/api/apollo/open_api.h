// Apollo's Open API, with which pipelines change configs: docs/users/apollo.md. Clients use the address of the node as
// that of the portal. Paths below /openapi/v1/envs/{env}:
//
//   apps/{app}/clusters/{cluster}/namespaces      the namespaces with their unreleased items
//   …/namespaces/{namespace}/items, encodedItems  the keys of the draft
//   …/namespaces/{namespace}/releases             publishes the draft
//   releases/{id}/rollback                        the ID of a release is its revision
#pragma once

#include <string>
#include <string_view>

#include "net/http/router.h"
#include "server/service/context.h"

namespace cc::api::apollo {

// `services` must outlive the router; both belong to one I/O thread.
void add_open_api_routes(http::Router& router, service::ServiceContext& services);

bool is_open_api_path(std::string_view path);
// Returns the credential in the form that api::authenticate() expects. Clients send it without the "Bearer" prefix.
std::string extract_open_api_authorization(const http::Request& request);

}  // namespace cc::api::apollo
