#include "server/node/leader/access_key_monitor.h"

#include <gmock/gmock.h>

#include "server/node/raft_future.h"
#include "server/node/state_machine_fixture.h"

namespace cc::node {
namespace {

// The access key ck_1 is valid for 90 days.
class AccessKeyMonitorTest : public testing::Test {
 protected:
  AccessKeyMonitorTest() {
    propose(commands_.initialize_cluster());
    log::Command command = commands_.make_command();
    command.set_time_ms(clock_.wall_time().time_since_epoch().count());
    auto& operation = *command.mutable_create_access_key();
    operation.set_id("ck_1");
    operation.set_name("shop-web");
    operation.add_applications("shop");
    operation.set_expires_ms((clock_.wall_time() + std::chrono::hours(90 * 24)).time_since_epoch().count());
    propose(command);
  }

  void propose(const log::Command& command) {
    EXPECT_TRUE(propose_and_wait(*log_, command.SerializeAsString(), std::chrono::seconds(30), {}));
  }
  void check_after(std::chrono::minutes later, bool is_used) {
    clock_.advance(later);
    const auto query_last_used = [&](const std::vector<std::string>& ids) {
      return std::vector<Timestamp>(ids.size(), is_used ? clock_.wall_time() : Timestamp{});
    };
    ASSERT_TRUE(log_->flush());
    ASSERT_TRUE(run_access_key_monitor_once(
        {.log = *log_, .queries = queries_, .clock = clock_, .query_last_use_times = query_last_used}, {}));
    ASSERT_TRUE(log_->flush());
  }
  Timestamp stored_use() { return queries_.get_access_key_last_used_times({"ck_1"}).value().at(0); }
  std::vector<AuditRecord> warnings() {
    return queries_.list_audit_records({.action = "key.expiring"}, {}).value().items;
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

TEST_F(AccessKeyMonitorTest, StoresTheFirstUseAndThenOneAnHour) {
  const auto before = queries_.compute_checksum().value();
  check_after(std::chrono::minutes(1), false);
  EXPECT_EQ(queries_.compute_checksum().value().applied_index, before.applied_index);
  check_after(std::chrono::minutes(1), true);
  const Timestamp first = clock_.wall_time();
  check_after(std::chrono::minutes(59), true);
  EXPECT_EQ(stored_use(), first);
  check_after(std::chrono::minutes(1), true);
  EXPECT_EQ(stored_use(), clock_.wall_time());
  EXPECT_EQ(queries_.compute_checksum().value().revision, before.revision);
}

TEST_F(AccessKeyMonitorTest, WarnsOnceOfAnExpiry) {
  check_after(std::chrono::days(75), false);
  EXPECT_THAT(warnings(), testing::IsEmpty());
  check_after(std::chrono::days(1), false);
  check_after(std::chrono::days(1), false);
  ASSERT_THAT(warnings(), testing::SizeIs(1));
  EXPECT_THAT(warnings().front().after_json, testing::HasSubstr("shop-web"));
}

}  // namespace
}  // namespace cc::node
