// Responses whose bodies are built and compressed once for all clients. See server/service/response_cache.h.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "net/http/message/request_response.h"
#include "server/service/context.h"
#include "server/service/response_cache.h"

namespace cc::api {

// Describes a cacheable body. The result of `build_body` must depend only on what `cache_key` covers.
struct CachedBodySpec {
  service::ResponseCacheKey cache_key;
  identity::QuotaOwner quota_owner;   // see service::get_or_build_response()
  std::uint64_t estimated_bytes = 0;  // before compression
  std::function<Result<std::string>()> build_body;
};

// Returns the owner of the application's access keys. If the caller is unknown, this owner is charged for work that is
// done once per published release.
identity::QuotaOwner application_quota_owner(const service::ServiceContext& services, const ConfigAddress& address);

// Returns false if a body that only encodes this much content is better built for each request.
bool is_worth_caching(const http::Request& request, std::uint64_t content_bytes);

// Completes `response`, which already has its status and headers, with the body in an encoding that the client accepts.
// Bodies with secrets are never compressed: their size would help an attacker who controls another part to guess them.
//
// Returns the errors of `build_body` and service::get_or_build_response(), or unavailable if response memory runs out.
Task<Result<http::Response>> make_cached_response(service::ServiceContext& services, http::Request& request,
                                                  http::Response response, CachedBodySpec body_spec);

// Sets the body and returns true on a cache hit. Use it to avoid preparing a `build_body` that is not needed.
bool try_set_cached_body(service::ServiceContext& services, const http::Request& request,
                         service::ResponseCacheKey& key, http::Response& response);

// Sets only the body, for a response that handles its own encoding. Copies the bytes if the cache is overcommitted, so
// that evicted entries cannot hold unbounded memory.
void set_cached_body(const service::ServiceContext& services, http::Response& response,
                     service::CachedResponsePtr cached);

// Implements http::Server::Options::compress_release_response. Leaves the response uncompressed if it has secrets, or
// on any error.
Task<> compress_response(service::ServiceContext& services, const http::Request& request, http::Response& response);

}  // namespace cc::api
