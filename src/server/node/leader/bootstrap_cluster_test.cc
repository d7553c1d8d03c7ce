#include "server/node/leader/bootstrap_cluster.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/node/state_machine.h"
#include "store/encryption/keyring.h"
#include "store/state/sqlite/inspect_file.h"
#include "store/state/state.h"

namespace cc::node {
namespace {

using testing::SizeIs;

class CreateClusterTest : public testing::Test {
 protected:
  CreateClusterTest() { EXPECT_TRUE(make_directories(data_)); }

  std::string cluster_id() {
    EXPECT_TRUE(log_->flush());
    return state_->applied_position().cluster_id;
  }
  Result<> create(const char* configured_password = "", const std::stop_token& stop = {}) {
    return bootstrap_cluster({.log = *log_,
                              .data_dir = data_,
                              .clock = clock_,
                              .admin_password = {.value = configured_password},
                              .get_cluster_id = [this] { return cluster_id(); },
                              .encryption_keys = keys_},
                             stop);
  }
  Result<std::string> stored_password() { return read_file(data_ / "admin-password"); }

  TempDirectory directory_;
  const Path data_ = directory_.path() / "data";
  const std::vector<std::string> keys_{"an encryption key that is long enough for tests"};
  ManualClock clock_;
  NodeStats counters_;
  EventNotifier commit_notifier_;
  std::unique_ptr<state::State> state_ = state::State::open(directory_.path() / "state.db").value();
  StateMachine state_machine_{*state_, counters_, commit_notifier_, identity::AuthPolicy{}, keys_};
  std::unique_ptr<consensus::Log> log_ =
      consensus::Log::open({.directory = directory_.path() / "raft", .min_free_bytes = 0}, state_machine_).value();
};

TEST_F(CreateClusterTest, CreatesTheClusterAndStoresThePasswordToShow) {
  ASSERT_TRUE(create());
  EXPECT_NE(cluster_id(), "");
  EXPECT_THAT(read_initial_admin_password(data_), testing::Optional(SizeIs(20)));
  mark_admin_password_shown(data_);
  EXPECT_EQ(read_initial_admin_password(data_), std::nullopt);
  EXPECT_TRUE(stored_password());
}

TEST_F(CreateClusterTest, CreatesTheKeyringWithTheFirstCommand) {
  ASSERT_TRUE(create());
  ASSERT_NE(cluster_id(), "");
  EXPECT_EQ(state_->applied_position().revision, 1u);
  EXPECT_TRUE(encryption::Keyring::unwrap(state::read_wrapped_keyring_from_file(directory_.path() / "state.db").value(),
                                          keys_));
}

TEST_F(CreateClusterTest, KeepsAnExistingCluster) {
  ASSERT_TRUE(create("the password that was given"));
  const std::string created_id = cluster_id();
  ASSERT_TRUE(create());
  EXPECT_EQ(cluster_id(), created_id);
  EXPECT_FALSE(stored_password()) << "there is none to keep";
}

TEST_F(CreateClusterTest, DeletesThePasswordOfAClusterFromAnotherNode) {
  // This node stores its password and proposes; the command of another node is committed first.
  bool called = false;
  const auto result =
      bootstrap_cluster({.log = *log_,
                         .data_dir = data_,
                         .clock = clock_,
                         .admin_password = {},
                         .get_cluster_id = [&]() -> std::string {
                           if (std::exchange(called, true)) return cluster_id();
                           const Path elsewhere = directory_.path() / "elsewhere";
                           EXPECT_TRUE(bootstrap_cluster({.log = *log_,
                                                          .data_dir = elsewhere,
                                                          .clock = clock_,
                                                          .admin_password = {.value = "the password of another node"},
                                                          .get_cluster_id = [] { return std::string(); },
                                                          .encryption_keys = keys_},
                                                         {}));
                           return "";  // not applied on this node yet
                         },
                         .encryption_keys = keys_},
                        {});
  EXPECT_TRUE(result);
  EXPECT_FALSE(stored_password());
  EXPECT_EQ(read_initial_admin_password(data_), std::nullopt);
}

TEST_F(CreateClusterTest, DeletesAnUnusedPasswordAndKeepsTheValidOne) {
  ASSERT_TRUE(create());
  remove_stale_admin_password(data_, cluster_id());
  EXPECT_TRUE(stored_password());
  EXPECT_NE(read_initial_admin_password(data_), std::nullopt);
  remove_stale_admin_password(data_, "another cluster");
  EXPECT_FALSE(stored_password());
  EXPECT_EQ(read_initial_admin_password(data_), std::nullopt);
}

TEST_F(CreateClusterTest, KeepsAPasswordThatWasShown) {
  ASSERT_TRUE(create());
  mark_admin_password_shown(data_);
  remove_stale_admin_password(data_, cluster_id());
  EXPECT_TRUE(stored_password());
}

TEST_F(CreateClusterTest, RetriesWithTheSameClusterAndPassword) {
  std::stop_source stop;
  // The first attempt gets a stop request after the password is stored.
  const auto first = bootstrap_cluster({.log = *log_,
                                        .data_dir = data_,
                                        .clock = clock_,
                                        .admin_password = {},
                                        .get_cluster_id =
                                            [&] {
                                              stop.request_stop();
                                              return std::string();
                                            },
                                        .encryption_keys = keys_},
                                       stop.get_token());
  EXPECT_TRUE(first || first.error().code == Code::unavailable);
  const std::string before = stored_password().value();
  ASSERT_TRUE(create());
  EXPECT_EQ(stored_password().value(), before);
  EXPECT_EQ(read_file(data_ / "admin-password-to-show").value(), cluster_id() + "\n");
}

TEST_F(CreateClusterTest, RejectsAnInvalidPassword) {
  const auto rejected = create("short");
  ASSERT_FALSE(rejected);
  EXPECT_EQ(rejected.error().code, Code::invalid_argument);
  EXPECT_EQ(cluster_id(), "");
}

}  // namespace
}  // namespace cc::node
