#include "server/service/access/key_uses.h"

#include <gmock/gmock.h>

#include "server/service/access/manage_access_keys.h"
#include "server/service/cluster/survey.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

class KeyUsesTest : public testing::Test {
 protected:
  KeyUsesTest() {
    node_.context().sessions.note_uses_in(here_);
    made_ = node_.run(create_key(node_.context(), node_.admin(), {.applications = {"shop"}})).value();
    node_.group().pretend = [](consensus::Status& status) {
      status.servers.clear();
      for (const int id : {1, 2})
        status.servers.push_back({.id = id, .address = {}, .membership = {}, .reachable = true});
    };
  }
  void use() { node_.as("Bearer " + made_.text); }
  contract::ShownKey shown() {
    const Call call = node_.admin();
    return node_.run(show_keys(node_.context(), call, {made_.key})).value().at(0);
  }

  KeyUses here_, there_;
  TestNode node_;
  contract::CreatedKey made_;
};

TEST_F(KeyUsesTest, ASessionNotesItsUseOnlyTwiceAMinute) {
  const Wall first = node_.clock().wall();
  use();
  node_.clock().advance(KeyUses::kPrecision - std::chrono::seconds(1));
  use();
  EXPECT_EQ(here_.last(made_.key.id), first);
  node_.clock().advance(std::chrono::seconds(1));
  use();
  EXPECT_EQ(here_.last(made_.key.id), node_.clock().wall());
}

TEST_F(KeyUsesTest, AUseAtAnotherNodeCountsForAWeek) {
  node_.group().others = [this](const consensus::PeerQuestion& question) -> Result<std::string> {
    return answer_question({.clock = node_.clock(), .group = node_.group(), .key_uses = &there_}, question.bytes, {});
  };
  EXPECT_FALSE(shown().last_used);
  const Wall used = node_.clock().wall();
  there_.note(made_.key.id, used);
  EXPECT_TRUE(shown().in_use);
  node_.clock().advance(std::chrono::days(7));
  EXPECT_TRUE(shown().last_used == used);
  EXPECT_FALSE(shown().in_use);
}

TEST_F(KeyUsesTest, NamesTheNodesThatDoNotAnswer) {
  EXPECT_THAT(shown().missing_nodes, testing::SizeIs(1));
}

}  // namespace
}  // namespace cc::service
