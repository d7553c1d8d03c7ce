#include "server/api/cached_response.h"

#include <memory>
#include <utility>

#include "model/roles.h"
#include "net/http/message/compression.h"

namespace cc::api {
namespace {

// The cost of compressing a body, relative to building it.
constexpr std::uint64_t kCompressionCostFactor = 2;

http::ContentEncoding select_coding(const http::Request& request, const service::ResponseCacheKey& key) {
  return key.has_secrets() ? http::ContentEncoding::identity : request.preferred_encoding;
}

void set_encoded_body(const service::ServiceContext& services, const http::Request& request,
                      const service::ResponseCacheKey& key, http::Response& response,
                      service::CachedResponsePtr cached) {
  // The body may have checksums or names of secrets. If a secret access was recorded, filter_secret_response() adds the
  // header.
  if (key.has_secrets() && !request.secret_access_log.has_value()) response.add_header("Cache-Control", "no-transform");
  if (cached->compressed)
    response.add_header("Vary", "Accept-Encoding")
        .add_header("Content-Encoding", http::to_string(request.preferred_encoding));
  set_cached_body(services, response, std::move(cached));
}

}  // namespace

identity::QuotaOwner application_quota_owner(const service::ServiceContext& services, const ConfigAddress& address) {
  AccessKey key;
  key.environment = address.environment;
  key.applications = {address.application};
  return identity::QuotaOwner::from_access_key(key, *services.user_directory->application_teams());
}

void set_cached_body(const service::ServiceContext& services, http::Response& response,
                     service::CachedResponsePtr cached) {
  // The server counts the memory of a body that no other response has.
  if (services.response_cache.is_overcommitted()) cached = std::make_shared<const service::CachedResponse>(*cached);
  const std::string_view bytes = cached->bytes;
  response.set_shared_body(std::move(cached), bytes);
}

bool try_set_cached_body(service::ServiceContext& services, const http::Request& request,
                         service::ResponseCacheKey& key, http::Response& response) {
  key.set_content_encoding(std::to_underlying(select_coding(request, key)));
  service::CachedResponsePtr cached = service::find_cached_response(services, key);
  if (!cached) return false;
  set_encoded_body(services, request, key, response, std::move(cached));
  return true;
}

bool is_worth_caching(const http::Request& request, std::uint64_t content_bytes) {
  // Compressing is far slower than encoding. The body for this much content is too short to be compressed.
  constexpr std::uint64_t kMaxUncompressedContentBytes = 512;
  const bool may_compress = request.preferred_encoding != http::ContentEncoding::identity;
  return content_bytes > (may_compress ? kMaxUncompressedContentBytes : service::kCacheBypassThresholdBytes);
}

Task<Result<http::Response>> make_cached_response(service::ServiceContext& services, http::Request& request,
                                                  http::Response response, CachedBodySpec body_spec) {
  if (try_set_cached_body(services, request, body_spec.cache_key, response)) co_return response;
  const http::ContentEncoding coding = select_coding(request, body_spec.cache_key);
  const service::ResponseBuilder build = [&]() -> Result<service::CachedResponse> {
    TRY(std::string text, body_spec.build_body());
    std::string compressed = http::compress_if_smaller(text, coding);
    if (compressed.empty()) return service::CachedResponse{.bytes = std::move(text)};
    return service::CachedResponse{.bytes = std::move(compressed), .compressed = true};
  };
  const std::uint64_t cost =
      body_spec.estimated_bytes * (coding == http::ContentEncoding::identity ? 1 : kCompressionCostFactor);
  CO_TRY(service::CachedResponsePtr cached,
         co_await service::get_or_build_response(services, body_spec.quota_owner, body_spec.cache_key, cost, build));
  set_encoded_body(services, request, body_spec.cache_key, response, std::move(cached));
  if (response.owned_body_size() >= service::kLargeResponseThresholdBytes)
    CO_TRYV(request.reserve_response_memory(response.owned_body_size()));
  co_return response;
}

Task<> compress_response(service::ServiceContext& services, const http::Request& request, http::Response& response) {
  const Release& release = *response.body_release();
  service::ResponseCacheKey key("content");
  key.add_release(&release).set_content_encoding(std::to_underlying(request.preferred_encoding));
  if (key.has_secrets()) co_return;
  const bool is_from_history = release.create_revision == 0;
  if (is_from_history) key.add_parameter(release.etag);
  service::CachedResponsePtr cached = service::find_cached_response(services, key);
  if (!cached) {
    const service::ResponseBuilder build = [&]() -> Result<service::CachedResponse> {
      std::string bytes = http::compress_if_smaller(response.body(), request.preferred_encoding);
      const bool compressed = !bytes.empty();
      return service::CachedResponse{.bytes = std::move(bytes), .compressed = compressed};
    };
    const std::uint64_t cost = response.body().size() * kCompressionCostFactor;
    // The caller is unknown here. A published release is compressed only once, so its application is charged. History
    // reads are unbounded, so they must not evict the application's responses or fill its queue.
    const identity::QuotaOwner owner = is_from_history ? identity::QuotaOwner::from_ip(request.remote_address)
                                                       : application_quota_owner(services, release.address);
    cached = (co_await service::get_or_build_response(services, owner, key, cost, build)).value_or(nullptr);
  }
  if (!cached || !cached->compressed) co_return;
  response.add_header("Content-Encoding", http::to_string(request.preferred_encoding));
  set_cached_body(services, response, std::move(cached));
}

}  // namespace cc::api
