#include "server/identity/signed_request.h"

#include <array>

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"

namespace cc::identity {

std::string sign_request_target(std::string_view key, std::string_view timestamp, std::string_view target) {
  const std::string text = std::string(timestamp) + "\n" + std::string(target);
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  HMAC(EVP_sha1(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()),
       text.size(), digest.data(), &size);
  return to_base64(std::string_view(reinterpret_cast<const char*>(digest.data()), size));
}

const AccessKey* find_signing_key(const SignedRequest& request, std::span<const AccessKey* const> access_keys,
                                  Timestamp now) {
  const auto sent_ms = parse_uint(request.timestamp, "Timestamp");
  constexpr std::uint64_t kMaxTimestampMs = 1ull << 53;
  if (!sent_ms || *sent_ms > kMaxTimestampMs) return nullptr;
  const auto age = now.time_since_epoch() - std::chrono::milliseconds(*sent_ms);
  if (age > kMaxSignatureSkew || age < -kMaxSignatureSkew) return nullptr;
  for (const AccessKey* key : access_keys) {
    if (key->token.empty()) continue;
    for (const std::string& target : request.candidate_request_targets) {
      if (constant_time_equals(sign_request_target(key->token, request.timestamp, target), request.signature))
        return key;
    }
  }
  return nullptr;
}

}  // namespace cc::identity
