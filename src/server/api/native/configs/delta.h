// Sends a content as its difference from one that the client has: docs/reference/api.md, "Differences".
#pragma once

#include <optional>
#include <string>

#include "base/async/task.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api::native {

// The content that the client has.
struct CompressionDictionary {
  std::string sha256;  // in hex
  std::optional<ReleaseNumber> release_number;
};
// Nothing unless the request asks for a difference. Malformed headers are ignored, as RFC 9651 requires.
std::optional<CompressionDictionary> parse_dictionary_headers(const http::Request& request);

// The result of `full_response`. If that is the content of a release, a difference takes its place where this is
// possible and pays. `owner`: of the request.
Task<http::Response> try_encode_as_delta(service::ServiceContext& services, identity::Owner owner,
                                         InstanceIdentity instance, CompressionDictionary dictionary,
                                         Task<http::Response> full_response);

}  // namespace cc::api::native
