#include "store/state/apply/observer_commands.h"

#include <gtest/gtest.h>

#include "store/proto/command.pb.h"

namespace cc::state {
namespace {

TEST(ObserverCommands, GetTheTimeOfTheLeaderAlsoIfTheyHaveTwo) {
  log::Command command, second;
  command.set_time_ms(5000);
  command.mutable_publish_configs();
  second.set_time_ms(1);
  const auto accepted =
      from_observer(command.SerializeAsString() + second.SerializeAsString(), Wall(std::chrono::seconds(5)));
  EXPECT_EQ(accepted.value(), command.SerializeAsString());
}

TEST(ObserverCommands, DoNotConcernTheWholeCluster) {
  log::Command publish, raise;
  publish.mutable_publish_configs();
  raise.mutable_raise_version();
  for (const std::string& bytes : {raise.SerializeAsString(), publish.SerializeAsString() + raise.SerializeAsString(),
                                   std::string("no command"), std::string()})
    EXPECT_EQ(from_observer(bytes, Wall()).error().code, Code::permission_denied);
}

}  // namespace
}  // namespace cc::state
