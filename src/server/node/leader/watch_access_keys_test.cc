#include "server/node/leader/watch_access_keys.h"

#include <gmock/gmock.h>

#include "server/node/leader/wait_for_log.h"
#include "server/node/state_machine_fixture.h"

namespace cc::node {
namespace {

// The access key ck_1 is valid for 90 days.
class WatchAccessKeysTest : public testing::Test {
 protected:
  WatchAccessKeysTest() {
    propose(commands_.initialize());
    log::Command command = commands_.make();
    command.set_time_ms(clock_.wall().time_since_epoch().count());
    auto& what = *command.mutable_create_access_key();
    what.set_id("ck_1");
    what.set_name("shop-web");
    what.add_applications("shop");
    what.set_expires_ms((clock_.wall() + std::chrono::hours(90 * 24)).time_since_epoch().count());
    propose(command);
  }

  void propose(const log::Command& command) {
    EXPECT_TRUE(propose_and_wait(*log_, command.SerializeAsString(), std::chrono::seconds(30), {}));
  }
  void check_after(std::chrono::minutes later, bool is_used) {
    clock_.advance(later);
    const auto survey_uses = [&](const std::vector<std::string>& ids) {
      return std::vector<Wall>(ids.size(), is_used ? clock_.wall() : Wall{});
    };
    ASSERT_TRUE(log_->flush());
    ASSERT_TRUE(
        check_access_keys({.log = *log_, .queries = queries_, .clock = clock_, .survey_uses = survey_uses}, {}));
    ASSERT_TRUE(log_->flush());
  }
  Wall stored_use() { return queries_.last_key_uses({"ck_1"}).value().at(0); }
  std::vector<AuditRecord> warnings() { return queries_.audit({.action = "key.expiring"}, {}).value().items; }

  TempDirectory folder_;
  ManualClock clock_;
  state::Commands commands_;
  Counters counters_;
  EventNotifier committed_;
  std::unique_ptr<state::State> state_ = state::State::open(folder_.path() / "state.db").value();
  StateMachine machine_{*state_, counters_, committed_, identity::Policy{}};
  std::unique_ptr<consensus::Log> log_ =
      consensus::Log::open({.directory = folder_.path() / "raft", .min_free_disk = 0}, machine_).value();
  state::Queries queries_{folder_.path() / "state.db", 4, [this](auto timeout) { return log_->flush(timeout); }};
};

TEST_F(WatchAccessKeysTest, StoresTheFirstUseAndThenOneAnHour) {
  const auto before = queries_.checksum().value();
  check_after(std::chrono::minutes(1), false);
  EXPECT_EQ(queries_.checksum().value().applied, before.applied);
  check_after(std::chrono::minutes(1), true);
  const Wall first = clock_.wall();
  check_after(std::chrono::minutes(59), true);
  EXPECT_EQ(stored_use(), first);
  check_after(std::chrono::minutes(1), true);
  EXPECT_EQ(stored_use(), clock_.wall());
  EXPECT_EQ(queries_.checksum().value().revision, before.revision);
}

TEST_F(WatchAccessKeysTest, WarnsOnceOfAnExpiry) {
  check_after(std::chrono::days(75), false);
  EXPECT_THAT(warnings(), testing::IsEmpty());
  check_after(std::chrono::days(1), false);
  check_after(std::chrono::days(1), false);
  ASSERT_THAT(warnings(), testing::SizeIs(1));
  EXPECT_THAT(warnings().front().after, testing::HasSubstr("shop-web"));
}

}  // namespace
}  // namespace cc::node
