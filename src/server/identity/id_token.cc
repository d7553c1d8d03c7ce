#include "server/identity/id_token.h"

#include <algorithm>
#include <array>
#include <memory>
#include <vector>

#include <cjose/cjose.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

namespace json = boost::json;
using std::chrono_literals::operator""min;

constexpr auto kClocksDiffer = 1min;  // accepted clock difference to the provider

struct ReleaseKey {
  void operator()(cjose_jwk_t* key) const { cjose_jwk_release(key); }
};
struct ReleaseSigned {
  void operator()(cjose_jws_t* token) const { cjose_jws_release(token); }
};
using Key = std::unique_ptr<cjose_jwk_t, ReleaseKey>;
using Signed = std::unique_ptr<cjose_jws_t, ReleaseSigned>;

std::unexpected<Error> untrusted(const Phrase& why) {
  return fail(errors::IdTokenRejected{.why = why});
}

std::string claim_text(const json::object& of, std::string_view name) {
  const json::value* const value = of.if_contains(name);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : std::string();
}

Result<json::object> parsed_object(std::string_view text) {
  boost::system::error_code broken;
  json::value value = json::parse(text, broken);
  if (broken || !value.is_object()) return untrusted(errors::IdTokenNotObject{});
  return std::move(value.get_object());
}

Result<json::object> header_of_id_token(std::string_view token) {
  const auto header = from_base64url(token.substr(0, token.find('.')));
  if (!header) return untrusted(errors::IdTokenNotJwt{});
  return parsed_object(*header);
}

// The key type for a signature algorithm; "" for "none" and for algorithms with a shared key.
std::string_view key_type(std::string_view algorithm) {
  constexpr std::array kRsa{"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"};
  constexpr std::array kElliptic{"ES256", "ES384", "ES512"};
  if (std::ranges::find(kRsa, algorithm) != kRsa.end()) return "RSA";
  return std::ranges::find(kElliptic, algorithm) != kElliptic.end() ? "EC" : "";
}

// Keys of the provider that may have signed a token with this header.
Result<std::vector<Key>> keys_for(const json::object& header, std::string_view type, std::string_view keys) {
  TRY(const json::object set, parsed_object(keys));
  const std::string id = claim_text(header, "kid");
  std::vector<Key> found;
  const json::value* const list = set.if_contains("keys");
  if (list == nullptr || !list->is_array()) return found;
  for (const json::value& each : list->get_array()) {
    const json::object* const key = each.if_object();
    if (key == nullptr || claim_text(*key, "kty") != type || claim_text(*key, "use") == "enc") continue;
    if (!id.empty() && claim_text(*key, "kid") != id) continue;
    const std::string text = json::serialize(*key);
    if (Key imported{cjose_jwk_import(text.data(), text.size(), nullptr)}) found.push_back(std::move(imported));
  }
  return found;
}

// The signed content, or "" if the signature is wrong.
std::string verified_content(std::string_view token, const Key& key) {
  const Signed parsed{cjose_jws_import(token.data(), token.size(), nullptr)};
  std::uint8_t* content = nullptr;  // belongs to `parsed`
  std::size_t size = 0;
  if (!parsed || !cjose_jws_verify(parsed.get(), key.get(), nullptr) ||
      !cjose_jws_get_plaintext(parsed.get(), &content, &size, nullptr)) {
    return {};
  }
  return {reinterpret_cast<const char*>(content), size};
}

bool is_for(const json::value* audience, std::string_view client) {
  if (audience == nullptr) return false;
  if (audience->is_string()) return audience->get_string() == client;
  return audience->is_array() && std::ranges::any_of(audience->get_array(), [&](const json::value& each) {
           return each.is_string() && each.get_string() == client;
         });
}

// Reads a claim in seconds since 1970, which may have a fraction.
Result<Wall> claim_time(const json::object& claims, std::string_view name) {
  const json::value* const value = claims.if_contains(name);
  const double seconds = value != nullptr && value->is_number() ? value->to_number<double>() : -1;
  constexpr double kMost = 253'402'300'799;  // the year 9999
  if (!(seconds >= 0 && seconds <= kMost)) return untrusted(errors::IdTokenLacksClaim{.claim = name});
  return Wall(std::chrono::milliseconds(static_cast<std::int64_t>(seconds * 1000)));
}

Result<> check_claims(const json::object& claims, const ExpectedIdToken& expected) {
  if (claim_text(claims, "iss") != expected.issuer)
    return untrusted(
        errors::IdTokenOtherIssuer{.issuer = printable(claim_text(claims, "iss"), 200), .expected = expected.issuer});
  if (!is_for(claims.if_contains("aud"), expected.client_id)) return untrusted(errors::IdTokenOtherAudience{});
  const json::value* const party = claims.if_contains("azp");
  if (party != nullptr && claim_text(claims, "azp") != expected.client_id)
    return untrusted(errors::IdTokenOtherParty{});
  if (claim_text(claims, "nonce") != expected.nonce) return untrusted(errors::IdTokenOtherLogin{});
  if (claim_text(claims, "sub").empty()) return untrusted(errors::IdTokenLacksClaim{.claim = "sub"});
  TRY(const Wall expires, claim_time(claims, "exp"));
  TRY(const Wall issued, claim_time(claims, "iat"));
  if (expires + kClocksDiffer <= expected.now) return untrusted(errors::IdTokenExpired{});
  if (issued - kClocksDiffer > expected.now) return untrusted(errors::IdTokenNotValidYet{});
  return {};
}

}  // namespace

Result<json::object> verify_id_token(std::string_view token, std::string_view keys, const ExpectedIdToken& expected) {
  TRY(const json::object header, header_of_id_token(token));
  const std::string algorithm = claim_text(header, "alg");
  const std::string_view type = key_type(algorithm);
  if (type.empty()) return untrusted(errors::IdTokenOtherAlgorithm{.algorithm = printable(algorithm, 20)});
  TRY(const std::vector<Key> candidates, keys_for(header, type, keys));
  if (candidates.empty()) return fail(errors::IdTokenKeyNotFound{});
  for (const Key& key : candidates) {
    const std::string content = verified_content(token, key);
    if (content.empty()) continue;
    TRY(json::object claims, parsed_object(content));
    TRYV(check_claims(claims, expected));
    return claims;
  }
  return untrusted(errors::IdTokenWrongSignature{});
}

}  // namespace cc::identity
