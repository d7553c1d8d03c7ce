#include "api_client/delta_read.h"

#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "net/http/message/dictionary.h"

namespace cc::api_client {
namespace {

// Bounds the memory that a corrupt delta can consume. Larger content is fetched in full.
constexpr std::size_t kMaxDecodedBytes = 64u << 20;

}  // namespace

Result<http::ClientResponse> read_with_delta(const RequestSender& send, http::ClientRequest request, DeltaBase base) {
  if (base.content.empty()) return send(std::move(request));
  http::ClientRequest with_base = request;
  with_base.headers.emplace_back("Accept-Encoding", http::kDictionaryZstdEncoding);
  with_base.headers.emplace_back(http::kAvailableDictionaryHeader,
                                 http::format_available_dictionary_header(base.content));
  with_base.headers.emplace_back(http::kDictionaryIdHeader, fmt::format("\"{}\"", base.release_number));
  TRY(http::ClientResponse response, send(std::move(with_base)));
  // A proxy may have removed Content-Encoding, so the checksum decides what the body is.
  const std::string_view checksum = response.header("X-Config-Md5");
  if (checksum.empty() ? response.header("Content-Encoding").empty() : md5_hex(response.body) == checksum)
    return response;
  auto content = http::decompress_with_dictionary(response.body, base.content, kMaxDecodedBytes);
  if (!content || md5_hex(*content) != checksum) return send(std::move(request));
  response.body = *std::move(content);
  return response;
}

}  // namespace cc::api_client
