#include "server/node/leader/account_expiry.h"

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/node/raft_future.h"
#include "server/node/state_machine_fixture.h"

namespace cc::node {
namespace {

// The user "mei" has just logged in with single sign-on. The user "admin" is local.
class AccountExpiryTest : public testing::Test {
 protected:
  AccountExpiryTest() {
    EXPECT_TRUE(propose(commands_.initialize_cluster()));
    log::Command command = change_mei();
    command.mutable_put_user()->set_account("at the provider");
    command.mutable_put_user()->mutable_groups()->add_names("sales");
    EXPECT_TRUE(propose(command));
  }

  log::Command change_mei() {
    log::Command command = make_system_command(clock_.wall_time());
    command.mutable_put_user()->set_name("mei");
    return command;
  }
  Result<> propose(const log::Command& command) {
    return propose_and_wait(*log_, command.SerializeAsString(), std::chrono::seconds(30), {});
  }
  void check_after(std::chrono::days later) {
    clock_.advance(later);
    ASSERT_TRUE(log_->flush());
    ASSERT_TRUE(expire_unconfirmed_accounts({.log = *log_, .queries = queries_, .clock = clock_}, {}));
  }
  User user(const std::string& name) {
    EXPECT_TRUE(log_->flush());
    const std::vector<User> users = queries_.list_users().value();
    return *std::ranges::find(users, name, &User::name);
  }

  TempDirectory directory_;
  ManualClock clock_;
  state::TestCommandFactory commands_;
  NodeStats counters_;
  EventNotifier commit_notifier_;
  std::unique_ptr<state::State> state_ = state::State::open(directory_.path() / "state.db").value();
  StateMachine state_machine_{*state_, counters_, commit_notifier_, identity::AuthPolicy{}};
  std::unique_ptr<consensus::Log> log_ =
      consensus::Log::open({.directory = directory_.path() / "raft", .min_free_bytes = 0}, state_machine_).value();
  state::Queries queries_{directory_.path() / "state.db", 4, [this](auto timeout) { return log_->flush(timeout); }};
};

TEST_F(AccountExpiryTest, DisablesAnExternalUserThirtyDaysAfterTheLastConfirmation) {
  check_after(std::chrono::days(29));
  log::Command confirmation = change_mei();
  confirmation.mutable_put_user()->set_confirm(true);
  ASSERT_TRUE(propose(confirmation));
  check_after(std::chrono::days(29));
  EXPECT_FALSE(user("mei").disabled);
  check_after(std::chrono::days(1));
  EXPECT_TRUE(user("mei").disabled_by_directory);
  EXPECT_THAT(user("mei").groups, testing::IsEmpty());
  EXPECT_FALSE(user("admin").disabled);
}

TEST_F(AccountExpiryTest, GivesAUserWhomAnAdministratorEnablesAnotherThirtyDays) {
  check_after(std::chrono::days(30));
  log::Command enabling = change_mei();
  enabling.mutable_put_user()->set_disabled(false);
  ASSERT_TRUE(propose(enabling));
  check_after(std::chrono::days(29));
  EXPECT_FALSE(user("mei").disabled);
}

TEST_F(AccountExpiryTest, LetsAPasswordResetOnANodeEnableAnExpiredUser) {
  check_after(std::chrono::days(30));
  log::Command reset = make_system_command(clock_.wall_time());
  reset.mutable_set_password()->set_name("mei");
  reset.mutable_set_password()->set_password_hash("new");
  reset.mutable_set_password()->set_reset(true);
  ASSERT_TRUE(propose(reset));
  check_after(std::chrono::days(1));
  EXPECT_FALSE(user("mei").disabled);
}

TEST_F(AccountExpiryTest, SparesAUserWhoHasLoggedInSinceTheCheck) {
  log::Command expiry = change_mei();
  expiry.mutable_put_user()->set_disabled(true);
  expiry.mutable_put_user()->set_expected_confirmed_ms(user("mei").confirmed_at.time_since_epoch().count() - 1);
  EXPECT_THAT(propose(expiry).error(), HasReason("user_changed_meanwhile"));
}

}  // namespace
}  // namespace cc::node
