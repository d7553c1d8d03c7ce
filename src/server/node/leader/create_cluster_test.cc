#include "server/node/leader/create_cluster.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/node/state_machine.h"
#include "store/sealing/keyring.h"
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
    return state_->position().cluster_id;
  }
  Result<> create(const char* given = "", const std::stop_token& stop = {}) {
    return create_cluster({.log = *log_,
                           .data_dir = data_,
                           .clock = clock_,
                           .given_password = {.text = given},
                           .cluster_id = [this] { return cluster_id(); },
                           .encryption_keys = keys_},
                          stop);
  }
  Result<std::string> kept() { return read_file(data_ / "admin-password"); }

  TempDirectory folder_;
  const Path data_ = folder_.path() / "data";
  const std::vector<std::string> keys_{"an encryption key that is long enough for tests"};
  ManualClock clock_;
  Counters counters_;
  EventNotifier committed_;
  std::unique_ptr<state::State> state_ = state::State::open(folder_.path() / "state.db").value();
  StateMachine machine_{*state_, counters_, committed_, identity::Policy{}, keys_};
  std::unique_ptr<consensus::Log> log_ =
      consensus::Log::open({.directory = folder_.path() / "raft", .min_free_disk = 0}, machine_).value();
};

TEST_F(CreateClusterTest, CreatesTheClusterAndStoresThePasswordToShow) {
  ASSERT_TRUE(create());
  EXPECT_NE(cluster_id(), "");
  EXPECT_THAT(password_to_show(data_), testing::Optional(SizeIs(20)));
  password_was_shown(data_);
  EXPECT_EQ(password_to_show(data_), std::nullopt);
  EXPECT_TRUE(kept());
}

TEST_F(CreateClusterTest, CreatesTheKeyringWithTheFirstCommand) {
  ASSERT_TRUE(create());
  ASSERT_NE(cluster_id(), "");
  EXPECT_EQ(state_->position().revision, 1u);
  EXPECT_TRUE(sealing::Keyring::unwrap(state::keyring_in(folder_.path() / "state.db").value(), keys_));
}

TEST_F(CreateClusterTest, KeepsAnExistingCluster) {
  ASSERT_TRUE(create("the password that was given"));
  const std::string made = cluster_id();
  ASSERT_TRUE(create());
  EXPECT_EQ(cluster_id(), made);
  EXPECT_FALSE(kept()) << "there is none to keep";
}

TEST_F(CreateClusterTest, DeletesThePasswordOfAClusterFromAnotherNode) {
  // This node stores its password and proposes; the command of another node is committed first.
  bool asked = false;
  const auto done =
      create_cluster({.log = *log_,
                      .data_dir = data_,
                      .clock = clock_,
                      .given_password = {},
                      .cluster_id = [&]() -> std::string {
                        if (std::exchange(asked, true)) return cluster_id();
                        const Path elsewhere = folder_.path() / "elsewhere";
                        EXPECT_TRUE(create_cluster({.log = *log_,
                                                    .data_dir = elsewhere,
                                                    .clock = clock_,
                                                    .given_password = {.text = "the password of another node"},
                                                    .cluster_id = [] { return std::string(); },
                                                    .encryption_keys = keys_},
                                                   {}));
                        return "";  // not applied on this node yet
                      },
                      .encryption_keys = keys_},
                     {});
  EXPECT_TRUE(done);
  EXPECT_FALSE(kept());
  EXPECT_EQ(password_to_show(data_), std::nullopt);
}

TEST_F(CreateClusterTest, DeletesAnUnusedPasswordAndKeepsTheValidOne) {
  ASSERT_TRUE(create());
  forget_other_password(data_, cluster_id());
  EXPECT_TRUE(kept());
  EXPECT_NE(password_to_show(data_), std::nullopt);
  forget_other_password(data_, "another cluster");
  EXPECT_FALSE(kept());
  EXPECT_EQ(password_to_show(data_), std::nullopt);
}

TEST_F(CreateClusterTest, KeepsAPasswordThatWasShown) {
  ASSERT_TRUE(create());
  password_was_shown(data_);
  forget_other_password(data_, cluster_id());
  EXPECT_TRUE(kept());
}

TEST_F(CreateClusterTest, RetriesWithTheSameClusterAndPassword) {
  std::stop_source stop;
  // The first attempt gets a stop request after the password is stored.
  const auto first = create_cluster({.log = *log_,
                                     .data_dir = data_,
                                     .clock = clock_,
                                     .given_password = {},
                                     .cluster_id =
                                         [&] {
                                           stop.request_stop();
                                           return std::string();
                                         },
                                     .encryption_keys = keys_},
                                    stop.get_token());
  EXPECT_TRUE(first || first.error().code == Code::unavailable);
  const std::string before = kept().value();
  ASSERT_TRUE(create());
  EXPECT_EQ(kept().value(), before);
  EXPECT_EQ(read_file(data_ / "admin-password-to-show").value(), cluster_id() + "\n");
}

TEST_F(CreateClusterTest, RejectsAnInvalidPassword) {
  const auto refused = create("short");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::invalid_argument);
  EXPECT_EQ(cluster_id(), "");
}

}  // namespace
}  // namespace cc::node
