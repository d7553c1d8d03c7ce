// Responses whose bodies are made and compressed once for all clients: see server/service/response_cache.h.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/async/task.h"
#include "base/result.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"
#include "server/service/response_cache.h"

namespace cc::api {

// Makes a text from what is in `cache_key`, and from nothing else.
struct CachedBodySpec {
  service::ResponseCacheKey cache_key;
  identity::Owner owner;              // see service::get_or_build_response()
  std::uint64_t estimated_bytes = 0;  // the estimated size of the text
  std::function<Result<std::string>()> build_body;
};

// The owner of its access keys. The maker of what is made once for a published release, if the caller is not known.
identity::Owner application_owner(const ConfigAddress& address);

// `response`, which has the status and the headers for this request, with the body in the encoding that the client
// accepts. A body with secrets is not compressed: its size would help someone who can write another part of it to guess
// them. Errors: those of `build_body` and of service::get_or_build_response(); unavailable without memory for
// responses.
Task<Result<http::Response>> make_cached_response(service::ServiceContext& services, http::Request& request,
                                                  http::Response response, CachedBodySpec body);

// Does the same if the body with this key exists; otherwise false. For callers whose `build_body` needs preparation.
bool try_set_cached_body(service::ServiceContext& services, const http::Request& request,
                         service::ResponseCacheKey& key, http::Response& response);

// Sets only the body, for an answer with its own encoding. Limits the memory of answers that the cache has dropped.
void set_cached_body(const service::ServiceContext& services, http::Response& response,
                     service::CachedResponsePtr cached);

// For http::Server::Options::compress_response.
Task<> compress_response(service::ServiceContext& services, const http::Request& request, http::Response& response);

}  // namespace cc::api
