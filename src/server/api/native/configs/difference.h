// Sends a content as its difference from one that the client has: docs/reference/api.md, "Differences".
#pragma once

#include <optional>
#include <string>

#include "base/async/task.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"

namespace cc::api::native {

// The content that the client has.
struct Dictionary {
  std::string sha256;  // in hex
  std::optional<Version> version;
};
// Nothing unless the request asks for a difference. Malformed headers are ignored, as RFC 9651 requires.
std::optional<Dictionary> dictionary_of(const http::Request& request);

// The result of `whole`. If that is the content of a release, a difference takes its place where this is possible and
// pays. `owner`: of the request.
Task<http::Response> as_difference(service::Context& context, identity::Owner owner, InstanceIdentity who,
                                   Dictionary dictionary, Task<http::Response> whole);

}  // namespace cc::api::native
