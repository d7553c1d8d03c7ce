#include "client/difference.h"

#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "net/http/message/dictionary.h"

namespace cc::client {
namespace {

// Limits the memory that a damaged difference can take. A larger content is read whole.
constexpr std::size_t kLargestDecoded = 64u << 20;

}  // namespace

Result<http::ClientResponse> read_with_difference(const Send& send, http::ClientRequest request, KnownContent known) {
  if (known.content.empty()) return send(std::move(request));
  http::ClientRequest with_base = request;
  with_base.headers.emplace_back("Accept-Encoding", http::kDcz);
  with_base.headers.emplace_back(http::kAvailableDictionary, http::available_dictionary(known.content));
  with_base.headers.emplace_back(http::kDictionaryId, fmt::format("\"{}\"", known.version));
  TRY(http::ClientResponse answer, send(std::move(with_base)));
  // A proxy may have removed Content-Encoding, so the checksum decides what the body is.
  const std::string_view checksum = answer.header("X-Config-Md5");
  if (checksum.empty() ? answer.header("Content-Encoding").empty() : md5_hex(answer.body) == checksum) return answer;
  auto content = http::decode_dcz(answer.body, known.content, kLargestDecoded);
  if (!content || md5_hex(*content) != checksum) return send(std::move(request));
  answer.body = *std::move(content);
  return answer;
}

}  // namespace cc::client
