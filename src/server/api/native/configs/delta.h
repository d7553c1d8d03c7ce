// Sends content as a delta against content that the client already has. See "Deltas" in docs/reference/api.md.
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
// Returns nullopt unless the client requests a delta. Malformed headers are ignored, as RFC 9651 requires.
std::optional<CompressionDictionary> parse_dictionary_headers(const http::Request& request);

// Awaits `full_response`. If its body is a release's content, replaces it with a delta where that is possible and
// worthwhile. `quota_owner` is the request's owner.
Task<http::Response> try_encode_as_delta(service::ServiceContext& services, identity::QuotaOwner quota_owner,
                                         InstanceIdentity instance, CompressionDictionary dictionary,
                                         Task<http::Response> full_response);

}  // namespace cc::api::native
