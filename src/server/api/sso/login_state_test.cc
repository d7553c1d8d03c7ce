#include "server/api/sso/login_state.h"

#include <gtest/gtest.h>

namespace cc::api::sso {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kSecret = "a secret that is long enough for tests";
const Timestamp kNow = Timestamp(1'700'000'000s);

TEST(LoginState, RoundTrips) {
  LoginState state = make_login_state("/console/apps/shop?tab=keys", kNow);
  state.cli_challenge = "of the command";
  state.cli_port = 50000;
  const auto back = verify_login_state(sign_login_state(state, kSecret), kSecret, kNow + 1min);
  ASSERT_TRUE(back);
  EXPECT_EQ(back->return_path, "/console/apps/shop?tab=keys");
  EXPECT_EQ(back->code_verifier, state.code_verifier);
  EXPECT_EQ(back->cli_challenge, state.cli_challenge);
  EXPECT_EQ(back->cli_port, state.cli_port);
  EXPECT_NE(make_login_state("", kNow).oauth_state, state.oauth_state);
}

TEST(LoginState, RejectsExpiredAndForeignStates) {
  const std::string text = sign_login_state(make_login_state("/console/", kNow), kSecret);
  EXPECT_FALSE(verify_login_state(text, kSecret, kNow + kLoginTimeout));
  EXPECT_FALSE(verify_login_state(text, "another secret", kNow));
  EXPECT_FALSE(verify_login_state("x" + text, kSecret, kNow));
  EXPECT_FALSE(verify_login_state("", kSecret, kNow));
}

TEST(LoginState, RedirectsOnlyToTheConsole) {
  EXPECT_EQ(sanitize_return_path("/console/apps"), "/console/apps");
  for (const char* const elsewhere :
       {"", "/", "//evil.example", "https://evil.example/console/", "/console/\r\nX: 1", "/console/\\evil.example",
        "/v1/users", "/console/../v1/export/dev", "/console/%2e%2e/v1/export/dev", "/console/%zz"}) {
    EXPECT_EQ(sanitize_return_path(elsewhere), "/console/") << elsewhere;
  }
}

}  // namespace
}  // namespace cc::api::sso
