#include "server/identity/login_code.h"

#include <gtest/gtest.h>

namespace cc::identity {
namespace {

class LoginCodeTest : public testing::Test {
 protected:
  std::string sign(const std::string& user, const std::string& server = "https://config.example") const {
    return sign_login_code({.server_url = server, .user = user, .token_epoch = 7, .issued_at = now},
                           compute_pkce_challenge("mine"), "secret");
  }
  const Timestamp now{std::chrono::seconds(1'700'000'000)};
};

// RFC 7636, appendix B.
TEST_F(LoginCodeTest, HaveAPkceChallenge) {
  const std::string challenge = compute_pkce_challenge("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk");
  EXPECT_EQ(challenge, "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM");
  EXPECT_TRUE(is_valid_pkce_challenge(challenge));
  EXPECT_FALSE(is_valid_pkce_challenge(""));
  EXPECT_FALSE(is_valid_pkce_challenge(challenge + "A"));
}

TEST_F(LoginCodeTest, NameTheUserAndTheServer) {
  const auto code = verify_login_code(sign("li"), "mine", "secret", now);
  ASSERT_TRUE(code);
  EXPECT_EQ(code->user, "li");
  EXPECT_EQ(code->token_epoch, 7u);
  EXPECT_EQ(parse_login_code(sign("li")).value().server_url, "https://config.example");
}

TEST_F(LoginCodeTest, NeedTheVerifierAndTheSecretAndExpire) {
  EXPECT_FALSE(verify_login_code(sign("li"), "another", "secret", now));
  EXPECT_FALSE(verify_login_code(sign("li"), "mine", "another", now));
  EXPECT_FALSE(verify_login_code(sign("li"), "mine", "secret", now + kLoginCodeLifetime));
}

TEST_F(LoginCodeTest, CannotBeChanged) {
  const std::string user_code = sign("li"), other = sign("admin");
  const std::string mixed = other.substr(0, other.find('.')) + user_code.substr(user_code.find('.'));
  for (const std::string& text : {mixed, user_code + "=", std::string(), std::string("."), sign("li", "x\nadmin\ny")})
    EXPECT_FALSE(verify_login_code(text, "mine", "secret", now)) << text;
}

}  // namespace
}  // namespace cc::identity
