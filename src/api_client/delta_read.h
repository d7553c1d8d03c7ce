// Reads a config as a delta against content that the client already has, using the dcz encoding of RFC 9842. See
// "Deltas" in docs/reference/api.md.
#pragma once

#include <functional>
#include <string_view>

#include "base/result.h"
#include "model/types.h"
#include "net/http/client/client.h"

namespace cc::api_client {

// The result of an earlier read of the same config. Leave it empty if there was none, or if the config is secret, so
// that its hash is not sent needlessly.
struct DeltaBase {
  ReleaseNumber release_number = 0;
  std::string_view content{};
};

// Sends a request and blocks until the response arrives.
using RequestSender = std::function<Result<http::ClientResponse>(http::ClientRequest)>;

// Sends a contract::kReadConfig request. The returned body is always the full content. If the result of applying a
// delta does not match the server's checksum, the request is repeated without a base.
Result<http::ClientResponse> read_with_delta(const RequestSender& send, http::ClientRequest request, DeltaBase base);

}  // namespace cc::api_client
