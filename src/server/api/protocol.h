// The protocols of other products, which a node serves beside its own. The directory of each defines one `kProtocol`.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "net/http/router.h"
#include "server/service/context.h"

namespace cc::api {

// The node settings that affect routes.
struct ProtocolOptions {
  bool consul_allow_empty = false;  // an empty value may replace another, also without ?empty=true
};

struct Protocol {
  // The name used for its directory, in the setting `protocols.NAME`, and in the list of instances.
  std::string_view name;
  // `services` must outlive the router; both belong to one I/O thread.
  void (*add_routes)(http::Router& router, service::ServiceContext& services, const ProtocolOptions& options);
  // Returns true if requests for `path` carry their credential differently from /v1. Null if no path does.
  bool (*uses_custom_auth)(std::string_view path) = nullptr;
  // Extracts the credential of such a request for authenticate(), before the body arrives. Returns nullopt if the
  // credential is in the body, which is then admitted.
  std::optional<std::string> (*extract_credential)(service::ServiceContext& services,
                                                   const http::Request& request) = nullptr;
};

// Returns all protocols, including disabled ones.
std::span<const Protocol* const> protocols();

// Extracts the credential as the request's protocol requires, and calls the overload in authentication.h.
Result<> admit_large_body(service::ServiceContext& services, const http::Request& request);

}  // namespace cc::api
