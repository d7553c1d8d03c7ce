#include "server/identity/token.h"

#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "base/crypto/signature.h"
#include "base/test_errors.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kSecret = "a secret of at least thirty-two bytes";

const Timestamp kNow = Timestamp(1'767'225'600'678ms);

TokenClaims claims() {
  return {.user = "张伟", .token_id = "t-1", .token_epoch = 17, .issued_at = kNow, .expires_at = kNow + 24h};
}

std::string signed_token(std::string_view header, std::string_view body, std::string_view secret = kSecret) {
  const std::string part = to_base64url(header) + "." + to_base64url(body);
  return part + "." + sign_with_derived_key(secret, part);
}

Result<TokenClaims> verified(std::string_view token, std::string_view secret, Timestamp now) {
  return verify_token(token, std::vector{derive_public_key(secret)}, 24h, now);
}

bool refused(std::string_view token, std::string_view secret = kSecret, Timestamp now = kNow) {
  const auto result = verified(token, secret, now);
  if (result) return false;
  EXPECT_EQ(result.error().code, Code::unauthenticated);
  EXPECT_EQ(result.error().message, english_message(errors::TokenInvalid{}));
  return true;
}

const std::string kHeader = R"({"alg":"EdDSA","typ":"JWT","kid":")" + derive_public_key(kSecret).substr(0, 8) + "\"}";
constexpr std::string_view kBody = R"({"sub":"zhang","jti":"t-1","epoch":17,"iat":1767225600,"exp":1767312000})";

TEST(Token, ContainsItsClaimsWithMilliseconds) {
  const TokenClaims read = verified(issue_token(claims(), kSecret), kSecret, kNow).value();
  EXPECT_EQ(read.user, "张伟");
  EXPECT_EQ(read.token_id, "t-1");
  EXPECT_EQ(read.token_epoch, 17u);
  EXPECT_EQ(read.issued_at, kNow);
  EXPECT_EQ(read.expires_at, kNow + 24h);
}

TEST(Token, RoundTripsLargeEpochs) {
  TokenClaims large = claims();
  large.token_epoch = (Revision{1} << 62) + 1;
  EXPECT_EQ(verified(issue_token(large, kSecret), kSecret, kNow).value().token_epoch, large.token_epoch);
}

TEST(Token, AcceptsTokensOfOtherJwtLibraries) {
  const TokenClaims read = verified(signed_token(kHeader, kBody), kSecret, kNow).value();
  EXPECT_EQ(read.user, "zhang");
  EXPECT_EQ(read.issued_at, Timestamp(1'767'225'600s));
}

TEST(Token, ExpiresAtItsTime) {
  const std::string token = issue_token(claims(), kSecret);
  EXPECT_TRUE(verified(token, kSecret, kNow + 24h - 1ms));
  EXPECT_TRUE(refused(token, kSecret, kNow + 24h));
}

TEST(Token, IsAcceptedByAClockThatIsAtMostItsLifetimeBehind) {
  const std::string token = issue_token(claims(), kSecret);
  EXPECT_TRUE(verified(token, kSecret, kNow - 24h));
  EXPECT_TRUE(refused(token, kSecret, kNow - 24h - 1ms));
}

TEST(Token, RejectsAnotherSecret) {
  EXPECT_TRUE(refused(issue_token(claims(), "another secret of at least 32 bytes"), kSecret));
  EXPECT_FALSE(verify_token(issue_token(claims(), ""), {}, 24h, kNow));
}

TEST(Token, CannotBeSignedWithThePublicKey) {
  const std::string key = derive_public_key(kSecret);
  EXPECT_TRUE(refused(signed_token(kHeader, kBody, key)));
  const std::string part = to_base64url(R"({"alg":"HS256","typ":"JWT"})") + "." + to_base64url(kBody);
  EXPECT_TRUE(refused(part + "." + to_base64url(hmac_sha256(key, part))));
}

TEST(Token, CountsOnlyAsLongAsTheSettingsAllow) {
  TokenClaims forged = claims();
  forged.expires_at = forged.renewable_until = kNow + 87'600h;
  const TokenClaims read = verified(issue_token(forged, kSecret), kSecret, kNow).value();
  EXPECT_EQ(read.expires_at, kNow + 24h);
  EXPECT_EQ(read.renewable_until, kNow + 7 * 24h);
  EXPECT_TRUE(refused(issue_token(forged, kSecret), kSecret, kNow + 24h));
  forged.issued_at = kNow + 25h;
  EXPECT_TRUE(refused(issue_token(forged, kSecret)));
}

TEST(Token, RejectsAnyChange) {
  const std::string token = issue_token(claims(), kSecret);
  for (std::size_t i = 0; i < token.size(); ++i) {
    std::string changed = token;
    changed[i] = changed[i] == 'A' ? 'B' : 'A';
    EXPECT_TRUE(refused(changed)) << i;
  }
  EXPECT_TRUE(refused(token + "A"));
  EXPECT_TRUE(refused(token.substr(0, token.size() - 1)));
  EXPECT_TRUE(refused(token + "."));
}

TEST(Token, AcceptsOnlyItsOwnHeader) {
  for (const char* header :
       {R"({"alg":"none"})", R"({"alg":"None"})", R"({"alg":"hs256"})", R"({"alg":"HS512"})", R"({"alg":"RS256"})",
        R"({"alg":["HS256"]})", R"({"typ":"JWT"})", "[]", "null", "", R"({"alg":"HS256","crit":["exp"]})"}) {
    EXPECT_TRUE(refused(signed_token(header, kBody))) << header;
  }
  EXPECT_TRUE(refused(to_base64url(R"({"alg":"none"})") + "." + to_base64url(kBody) + "."));
}

TEST(Token, RequiresAllClaims) {
  for (const char* body :
       {R"({"jti":"t","epoch":1,"iat":1767225600,"exp":1767312000})",
        R"({"sub":"z","epoch":1,"iat":1,"exp":1767312000})", R"({"sub":"z","jti":"t","epoch":1,"exp":1767312000})",
        R"({"sub":"z","jti":"t","epoch":1,"iat":1767225600})", R"({"sub":"z","jti":"t","iat":1,"exp":1767312000})",
        R"({"sub":"z","jti":"t","epoch":"1","iat":1,"exp":1767312000})",
        R"({"sub":"z","jti":"t","epoch":1.0,"iat":1,"exp":1767312000})",
        R"({"sub":"z","jti":"t","epoch":-1,"iat":1,"exp":1767312000})",
        R"({"sub":"z","jti":"t","epoch":1,"iat":1767225600,"exp":"1767312000"})",
        R"({"sub":"z","jti":"t","epoch":1,"iat":1767225600,"exp":1e300})",
        R"({"sub":"z","jti":"t","epoch":1,"iat":-5,"exp":1767312000})",
        R"({"sub":["z"],"jti":"t","epoch":1,"iat":1767225600,"exp":1767312000})",
        R"({"sub":"","jti":"t","epoch":1,"iat":1767225600,"exp":1767312000})", "7", "", "{"}) {
    EXPECT_TRUE(refused(signed_token(kHeader, body))) << body;
  }
}

TEST(Token, RejectsOtherText) {
  for (const std::string& bad : {std::string(), std::string("."), std::string(".."), std::string("..."),
                                 std::string("a.b.c"), std::string(1'000'000, 'A'), std::string("\0.\0.\0", 5)}) {
    EXPECT_TRUE(refused(bad));
  }
  const std::string one_part = to_base64url(kBody);
  EXPECT_TRUE(refused(one_part + "." + sign_with_derived_key(kSecret, one_part)));
}

TEST(AccessKey, ShowsItsIdAndIsHashedCompletely) {
  const GeneratedAccessKey key = generate_access_key();
  EXPECT_TRUE(key.id.starts_with("ck_"));
  EXPECT_TRUE(key.plaintext.starts_with(key.id + "_"));
  EXPECT_GE(key.plaintext.size() - key.id.size(), 64u);
  EXPECT_EQ(key.secret_hash, hash_access_key(key.plaintext));
  EXPECT_EQ(key.secret_hash.size(), 64u);
  const GeneratedAccessKey other = generate_access_key();
  EXPECT_NE(key.id, other.id);
  EXPECT_NE(key.plaintext, other.plaintext);
}

TEST(Proof, MatchesWhatTheClientComputesFromItsToken) {
  const std::string token =
      issue_token({.user = "ann", .token_id = "1", .expires_at = Timestamp(std::chrono::hours(1))}, "secret");
  const std::string unsigned_part(strip_signature(token));
  EXPECT_EQ(compute_challenge_response(unsigned_part, "secret", "a").value(), expected_challenge_response(token, "a"));
  EXPECT_NE(compute_challenge_response(unsigned_part, "secret", "b").value(), expected_challenge_response(token, "a"));
  EXPECT_NE(compute_challenge_response(unsigned_part, "another", "a").value(), expected_challenge_response(token, "a"));
  for (const char* none : {"", ".", "access key\nadmin\n1", "a.b"})
    EXPECT_FALSE(compute_challenge_response(none, "secret", "a")) << "nothing else is signed";
}

}  // namespace
}  // namespace cc::identity
