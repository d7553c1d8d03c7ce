#include "store/state/commands/leader_time.h"

#include <initializer_list>

#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using namespace std::chrono_literals;

class LeaderTimeTest : public testing::Test {
 protected:
  // The command as it gets into the log of a leader with that time.
  static log::Command in_log(const log::Command& command, Timestamp now) {
    const std::string bytes = command.SerializeAsString();
    log::Command result;
    EXPECT_TRUE(result.ParseFromString(restamp_command_if_skewed(bytes, now).value_or(bytes)));
    return result;
  }

  TestCommandFactory commands;
  const log::Command command = commands.publish(kTestConfigAddress, "a: 1\n");
  const Timestamp time{std::chrono::milliseconds(command.time_ms())};
};

TEST_F(LeaderTimeTest, ReplacesAWrongTimeAndNothingElse) {
  for (const auto skew : std::initializer_list<std::chrono::milliseconds>{-2h, 3h, 24h * 365}) {
    log::Command result = in_log(command, time - skew);
    EXPECT_EQ(result.time_ms(), (time - skew).time_since_epoch().count());
    result.set_time_ms(command.time_ms());
    EXPECT_EQ(result.SerializeAsString(), command.SerializeAsString());
  }
  log::Command without_id = command;
  without_id.clear_request_id();
  EXPECT_EQ(in_log(without_id, time + 1h).time_ms(), command.time_ms() + 3'600'000);
}

TEST_F(LeaderTimeTest, KeepsATimeThatIsRight) {
  for (const std::chrono::milliseconds late : {-1000ms, 0ms, 1000ms})
    EXPECT_FALSE(restamp_command_if_skewed(command.SerializeAsString(), time + late));
}

TEST_F(LeaderTimeTest, LeavesOtherBytesAlone) {
  for (const std::string_view bytes :
       {"", "\n", "\n\xff\xff", "\x10", "\x10\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", "none"})
    EXPECT_FALSE(restamp_command_if_skewed(bytes, time));
}

}  // namespace
}  // namespace cc::state
