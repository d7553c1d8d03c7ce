#include "server/api/native/configs/delta.h"

#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "net/http/message/compression.h"
#include "net/http/message/dictionary.h"
#include "server/api/cached_response.h"
#include "server/service/reads/delta_base.h"
#include "server/service/secrets/secret_access.h"

namespace cc::api::native {
namespace {

// Returns null if there is no base, or a delta is not worthwhile.
Task<service::CachedResponsePtr> compute_delta(service::ServiceContext& services, const identity::QuotaOwner& owner,
                                               const InstanceIdentity& instance,
                                               const CompressionDictionary& dictionary, const Release& release) {
  const service::DeltaBaseQuery query{
      .address = release.address,
      .release_number = dictionary.release_number.value_or(release.number - 1),
      .matches_client_content = [&](const Release& base) { return base.sha256 == dictionary.sha256; }};
  const ReleasePtr in_view = service::find_delta_base_in_view(services, instance, query);
  // A base in the view can be the edit of a change, so other instances must not find its delta.
  service::ResponseCacheKey key("dcz");
  key.add_parameter(dictionary.sha256)
      .add_parameter(in_view ? "" : std::to_string(query.release_number))
      .add_release(&release);
  const service::ResponseBuilder build = [&]() -> Result<service::CachedResponse> {
    const ReleasePtr base = in_view ? in_view : service::find_delta_base_in_history(services, query);
    if (!base) return service::CachedResponse{};
    std::string bytes =
        http::compress_with_dictionary(service::content_unless_secret(release), service::content_unless_secret(*base));
    if (!service::is_delta_worthwhile(bytes.size(), release.content.size())) return service::CachedResponse{};
    return service::CachedResponse{.bytes = std::move(bytes)};
  };
  const std::uint64_t cost =
      in_view ? release.content.size() + in_view->content.size() : service::kLargeResponseThresholdBytes;
  const auto cached = co_await service::get_or_build_response(services, owner, key, cost, build);
  co_return cached && !(*cached)->bytes.empty() ? *cached : nullptr;
}

}  // namespace

std::optional<CompressionDictionary> parse_dictionary_headers(const http::Request& request) {
  const std::string_view available = request.header(http::kAvailableDictionaryHeader);
  if (available.empty() || request.method != http::Method::get) return std::nullopt;
  http::AcceptedEncodings accepted;
  for (const std::string_view value : request.header_values("Accept-Encoding"))
    accepted.add(value);
  const auto hash = http::parse_available_dictionary_header(available);
  if (!hash || !accepted.accepts_dictionary_zstd()) return std::nullopt;
  CompressionDictionary dictionary{.sha256 = to_hex(*hash), .release_number = std::nullopt};
  const std::string_view id = request.header(http::kDictionaryIdHeader);
  if (id.size() > 2 && id.front() == '"' && id.back() == '"') {
    if (const auto version = parse_uint(id.substr(1, id.size() - 2), "release")) dictionary.release_number = *version;
  }
  return dictionary;
}

Task<http::Response> try_encode_as_delta(service::ServiceContext& services, identity::QuotaOwner quota_owner,
                                         InstanceIdentity instance, CompressionDictionary dictionary,
                                         Task<http::Response> full_response) {
  http::Response response = co_await std::move(full_response);
  const Release* const release = response.body_release();
  if (release == nullptr || release->content.size() < service::kMinDeltaContentBytes ||
      !service::can_send_as_delta(services, *release))
    co_return response;
  service::CachedResponsePtr delta = co_await compute_delta(services, quota_owner, instance, dictionary, *release);
  if (!delta) co_return response;
  response.add_header("Content-Encoding", http::kDictionaryZstdEncoding)
      .add_header("Vary", "Accept-Encoding, Available-Dictionary");
  set_cached_body(services, response, std::move(delta));
  co_return response;
}

}  // namespace cc::api::native
