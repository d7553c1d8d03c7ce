// The protocols of other products, which a node serves beside its own. The directory of each defines one `kProtocol`.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "net/http/router.h"
#include "server/service/context.h"

namespace cc::api {

// The settings of a node on which routes depend.
struct ProtocolOptions {
  bool consul_allow_empty = false;  // consul::Options::allow_empty
};

struct Protocol {
  // The name of its directory, of its setting `protocols.NAME`, and in the list of instances.
  std::string_view name;
  // `services` must outlive the router; both belong to one I/O thread.
  void (*add_routes)(http::Router& router, service::ServiceContext& services, const ProtocolOptions& options);
  // Whether requests with this path have their credential in another place than those of /v1. Null: none has.
  bool (*uses_custom_auth)(std::string_view path) = nullptr;
  // The credential of such a request as for call_of(), before its body is received. nullopt: the body has it, and may
  // be received.
  std::optional<std::string> (*extract_credential)(service::ServiceContext& services,
                                                   const http::Request& request) = nullptr;
};

std::span<const Protocol* const> protocols();

// admit_large_body() with the credential in the place that the path of the request has for it.
Result<> admit_large_body(service::ServiceContext& services, const http::Request& request);

}  // namespace cc::api
