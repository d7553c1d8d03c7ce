#include "server/api/sso/login_state.h"

#include <gtest/gtest.h>

namespace cc::api::sso {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kSecret = "a secret that is long enough for tests";
const Wall kNow = Wall(1'700'000'000s);

TEST(LoginState, RoundTrips) {
  LoginState state = new_login_state("/console/apps/shop?tab=keys", kNow);
  state.challenge = "of the command";
  state.port = 50000;
  const auto back = read_login_state(sign_login_state(state, kSecret), kSecret, kNow + 1min);
  ASSERT_TRUE(back);
  EXPECT_EQ(back->page, "/console/apps/shop?tab=keys");
  EXPECT_EQ(back->verifier, state.verifier);
  EXPECT_EQ(back->challenge, state.challenge);
  EXPECT_EQ(back->port, state.port);
  EXPECT_NE(new_login_state("", kNow).state, state.state);
}

TEST(LoginState, RejectsExpiredAndForeignStates) {
  const std::string text = sign_login_state(new_login_state("/console/", kNow), kSecret);
  EXPECT_FALSE(read_login_state(text, kSecret, kNow + kLoginTime));
  EXPECT_FALSE(read_login_state(text, "another secret", kNow));
  EXPECT_FALSE(read_login_state("x" + text, kSecret, kNow));
  EXPECT_FALSE(read_login_state("", kSecret, kNow));
}

TEST(LoginState, RedirectsOnlyToTheConsole) {
  EXPECT_EQ(page_of_console("/console/apps"), "/console/apps");
  for (const char* const elsewhere :
       {"", "/", "//evil.example", "https://evil.example/console/", "/console/\r\nX: 1", "/console/\\evil.example",
        "/v1/users", "/console/../v1/export/dev", "/console/%2e%2e/v1/export/dev", "/console/%zz"}) {
    EXPECT_EQ(page_of_console(elsewhere), "/console/") << elsewhere;
  }
}

}  // namespace
}  // namespace cc::api::sso
