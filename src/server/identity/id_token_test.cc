#include "server/identity/id_token.h"

#include <memory>

#include <cjose/cjose.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "base/test_errors.h"

namespace cc::identity {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;
using testing::HasSubstr;

const Timestamp kLogin = Timestamp(1'700'000'000s);
const IdTokenExpectations kExpected{
    .issuer = "https://login.example.com", .client_id = "config-center", .nonce = "n-1", .now = kLogin};

class SigningKey {
 public:
  SigningKey(cjose_jwk_t* key, const std::string& id) : key_(key) {
    cjose_jwk_set_kid(key_, id.data(), id.size(), nullptr);
  }
  ~SigningKey() { cjose_jwk_release(key_); }
  SigningKey(const SigningKey&) = delete;

  json::value published() const {
    char* const text = cjose_jwk_to_json(key_, false, nullptr);
    json::value value = json::parse(text);
    cjose_get_dealloc()(text);
    return value;
  }
  std::string sign(const json::object& claims, const char* algorithm) const {
    cjose_header_t* const header = cjose_header_new(nullptr);
    cjose_header_set(header, CJOSE_HDR_ALG, algorithm, nullptr);
    cjose_header_set(header, CJOSE_HDR_KID, cjose_jwk_get_kid(key_, nullptr), nullptr);
    const std::string text = json::serialize(claims);
    cjose_jws_t* const token =
        cjose_jws_sign(key_, header, reinterpret_cast<const std::uint8_t*>(text.data()), text.size(), nullptr);
    const char* compact = nullptr;
    cjose_jws_export(token, &compact, nullptr);
    std::string out = compact;
    cjose_jws_release(token);
    cjose_header_release(header);
    return out;
  }

 private:
  cjose_jwk_t* key_;
};

SigningKey rsa_key(const std::string& id) {
  return {cjose_jwk_create_RSA_random(2048, nullptr, 0, nullptr), id};
}

std::string make_jwks(std::initializer_list<const SigningKey*> keys) {
  json::array all;
  for (const SigningKey* key : keys)
    all.push_back(key->published());
  return json::serialize(json::object{{"keys", all}});
}

json::object login_claims() {
  return {{"iss", "https://login.example.com"},
          {"aud", "config-center"},
          {"sub", "42"},
          {"nonce", "n-1"},
          {"iat", 1'699'999'990},
          {"exp", 1'700'000'300}};
}

class IdTokenTest : public testing::Test {
 protected:
  static std::string rejection(const json::object& overrides) {
    const auto checked = verify_id_token(key().sign(overrides, "RS256"), make_jwks({&key()}), kExpected);
    return checked ? "accepted" : checked.error().message;
  }
  static const SigningKey& key() {
    static const SigningKey instance = rsa_key("one");
    return instance;
  }
};

TEST_F(IdTokenTest, AcceptsTheTokenOfThisLogin) {
  const SigningKey elliptic(cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, nullptr), "two");
  const std::string keys = make_jwks({&elliptic, &key()});
  EXPECT_EQ(verify_id_token(key().sign(login_claims(), "RS256"), keys, kExpected).value().at("sub"), "42");
  EXPECT_TRUE(verify_id_token(key().sign(login_claims(), "PS256"), keys, kExpected));
  EXPECT_TRUE(verify_id_token(elliptic.sign(login_claims(), "ES256"), keys, kExpected));
}

TEST_F(IdTokenTest, ChecksEachClaim) {
  const auto with = [](std::string_view name, json::value value) {
    json::object changed = login_claims();
    changed[name] = std::move(value);
    return rejection(changed);
  };
  EXPECT_THAT(with("iss", "https://evil.example"), HasSubstr("not from https://login.example.com"));
  EXPECT_THAT(with("aud", "another"), HasReason("id_token_other_audience"));
  EXPECT_THAT(with("aud", json::array{"another", "config-center"}), "accepted");
  EXPECT_THAT(with("azp", "another"), HasReason("id_token_other_party"));
  EXPECT_THAT(with("nonce", "n-2"), HasReason("id_token_other_login"));
  EXPECT_THAT(with("sub", ""), HasReason("id_token_missing_claim", {{"claim", "sub"}}));
  EXPECT_THAT(with("exp", 1'699'999'000), HasReason("id_token_expired"));
  EXPECT_THAT(with("exp", 1'700'000'300.5), "accepted");
  EXPECT_THAT(with("exp", "soon"), HasReason("id_token_missing_claim", {{"claim", "exp"}}));
  EXPECT_THAT(with("iat", 1'700'001'000), HasReason("id_token_not_valid_yet"));
}

TEST_F(IdTokenTest, AcceptsOnlyKeysOfTheProvider) {
  const SigningKey forger = rsa_key("one"), newer = rsa_key("three");
  EXPECT_THAT(verify_id_token(forger.sign(login_claims(), "RS256"), make_jwks({&key()}), kExpected).error(),
              HasReason("id_token_wrong_signature"));
  EXPECT_EQ(verify_id_token(newer.sign(login_claims(), "RS256"), make_jwks({&key()}), kExpected).error().code,
            Code::not_found);

  std::string changed = key().sign(login_claims(), "RS256");
  const std::size_t dot = changed.find('.');
  changed.replace(dot + 1, changed.rfind('.') - dot - 1, to_base64url(json::serialize(login_claims()) + " "));
  EXPECT_EQ(verify_id_token(changed, make_jwks({&key()}), kExpected).error().code, Code::unauthenticated);
}

TEST_F(IdTokenTest, RejectsTokensWithoutAnAsymmetricSignature) {
  const std::string content = to_base64url(json::serialize(login_claims()));
  const std::string none = to_base64url(R"({"alg":"none"})") + "." + content + ".";
  EXPECT_THAT(verify_id_token(none, make_jwks({&key()}), kExpected).error().message, HasSubstr("\"none\""));
  // Uses the public key as if it were a shared secret.
  const std::string shared = to_base64url(R"({"alg":"HS256","kid":"one"})") + "." + content;
  const std::string forged = shared + "." + to_base64url(hmac_sha256(make_jwks({&key()}), shared));
  EXPECT_THAT(verify_id_token(forged, make_jwks({&key()}), kExpected).error().message, HasSubstr("\"HS256\""));
  for (const char* const garbage : {"", ".", "..", "a.b.c", "e30.e30.e30"})
    EXPECT_FALSE(verify_id_token(garbage, make_jwks({&key()}), kExpected)) << garbage;
}

}  // namespace
}  // namespace cc::identity
