// A state machine with a state in a temporary directory, for tests.
#pragma once

#include <memory>

#include <gtest/gtest.h>

#include "base/crypto/signature.h"
#include "server/node/state_machine.h"
#include "store/state/state_fixture.h"

namespace cc::node {

class StateMachineFixture : public testing::Test {
 protected:
  // Applies the command as the next entry of the log.
  void apply(const log::Command& command) { EXPECT_TRUE(state_machine_.apply(++index_, command.SerializeAsString())); }
  void deliver() {
    EXPECT_TRUE(state_machine_.deliver_to_readers([] {}));
  }

  TempDirectory directory_;
  state::TestCommandFactory commands_;
  std::unique_ptr<state::State> state_ = state::State::open(directory_.path() / "state.db").value();
  NodeStats node_stats_;
  EventNotifier commit_notifier_;
  StateMachine state_machine_{*state_,
                              node_stats_,
                              commit_notifier_,
                              {.token_public_keys = {derive_public_key("a secret that is long enough for tests")}}};

 private:
  consensus::Index index_ = 0;
};

}  // namespace cc::node
