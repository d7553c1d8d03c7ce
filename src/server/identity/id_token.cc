#include "server/identity/id_token.h"

#include <algorithm>
#include <vector>

#include "base/text/text.h"
#include "server/identity/errors.h"
#include "server/identity/public_key.h"

namespace cc::identity {
namespace {

namespace json = boost::json;
using std::chrono_literals::operator""min;

constexpr auto kClocksDiffer = 1min;  // accepted clock difference to the provider

std::unexpected<Error> untrusted(const Phrase& why) {
  return fail(errors::IdTokenRejected{.why = why});
}

bool is_for(const json::value* audience, std::string_view client) {
  if (audience == nullptr) return false;
  if (audience->is_string()) return audience->get_string() == client;
  return audience->is_array() && std::ranges::any_of(audience->get_array(), [&](const json::value& each) {
           return each.is_string() && each.get_string() == client;
         });
}

Result<Wall> claim_time(const json::object& claims, std::string_view name) {
  if (const auto time = time_member(claims, name)) return *time;
  return untrusted(errors::IdTokenLacksClaim{.claim = name});
}

Result<> check_claims(const json::object& claims, const ExpectedIdToken& expected) {
  if (text_member(claims, "iss") != expected.issuer)
    return untrusted(
        errors::IdTokenOtherIssuer{.issuer = printable(text_member(claims, "iss"), 200), .expected = expected.issuer});
  if (!is_for(claims.if_contains("aud"), expected.client_id)) return untrusted(errors::IdTokenOtherAudience{});
  const json::value* const party = claims.if_contains("azp");
  if (party != nullptr && text_member(claims, "azp") != expected.client_id)
    return untrusted(errors::IdTokenOtherParty{});
  if (text_member(claims, "nonce") != expected.nonce) return untrusted(errors::IdTokenOtherLogin{});
  if (text_member(claims, "sub").empty()) return untrusted(errors::IdTokenLacksClaim{.claim = "sub"});
  TRY(const Wall expires, claim_time(claims, "exp"));
  TRY(const Wall issued, claim_time(claims, "iat"));
  if (expires + kClocksDiffer <= expected.now) return untrusted(errors::IdTokenExpired{});
  if (issued - kClocksDiffer > expected.now) return untrusted(errors::IdTokenNotValidYet{});
  return {};
}

}  // namespace

Result<json::object> verify_id_token(std::string_view token, std::string_view keys, const ExpectedIdToken& expected) {
  const auto header = part_of_token(token, 0);
  if (!header) return untrusted(errors::IdTokenNotJwt{});
  const std::string_view algorithm = text_member(*header, "alg"), id = text_member(*header, "kid");
  if (!is_public_key_algorithm(algorithm))
    return untrusted(errors::IdTokenOtherAlgorithm{.algorithm = printable(algorithm, 20)});
  std::vector<PublicKey> candidates = PublicKey::parse_set(keys).value_or(std::vector<PublicKey>());
  std::erase_if(candidates,
                [&](const PublicKey& key) { return !key.is_for(algorithm) || (!id.empty() && key.id() != id); });
  if (candidates.empty()) return fail(errors::IdTokenKeyNotFound{});
  if (std::ranges::none_of(candidates, [&](const PublicKey& key) { return key.has_signed(token); }))
    return untrusted(errors::IdTokenWrongSignature{});
  auto claims = part_of_token(token, 1);
  if (!claims) return untrusted(errors::IdTokenNotObject{});
  TRYV(check_claims(*claims, expected));
  return *std::move(claims);
}

}  // namespace cc::identity
