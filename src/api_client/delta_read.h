// Reads a config as its difference from a content that the client has: docs/reference/api.md, "Differences".
#pragma once

#include <functional>
#include <string_view>

#include "base/result.h"
#include "model/types.h"
#include "net/http/client/client.h"

namespace cc::api_client {

// What an earlier read of the same config has returned. Empty if there was none, or if it was secret: its hash would be
// sent for nothing.
struct DeltaBase {
  ReleaseNumber release_number = 0;
  std::string_view content{};
};

using RequestSender = std::function<Result<http::ClientResponse>(http::ClientRequest)>;

// Sends `request`, which is of contract::kReadConfig. The body of the result is always the whole content. If a
// difference does not give the content with the server's checksum, the request is sent again without asking for one.
Result<http::ClientResponse> read_with_delta(const RequestSender& send, http::ClientRequest request, DeltaBase base);

}  // namespace cc::api_client
