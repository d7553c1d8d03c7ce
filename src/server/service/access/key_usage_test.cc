#include "server/service/access/key_usage.h"

#include <gmock/gmock.h>

#include "server/service/access/access_keys.h"
#include "server/service/cluster/fan_out.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

class KeyUsageTest : public testing::Test {
 protected:
  KeyUsageTest() {
    node_.services().sessions.set_key_usage_tracker(local_);
    created_ =
        node_.run(create_access_key(node_.services(), node_.admin_context(), {.applications = {"shop"}})).value();
    node_.cluster().status_hook = [](consensus::Status& status) {
      status.members.clear();
      for (const int id : {1, 2})
        status.members.push_back({.id = id, .address = {}, .type = {}, .reachable = true});
    };
  }
  void use() { node_.make_context("Bearer " + created_.token); }
  contract::AccessKeyResponse describe() {
    const RequestContext ctx = node_.admin_context();
    return node_.run(describe_access_keys(node_.services(), ctx, {created_.key})).value().at(0);
  }

  AccessKeyUsageTracker local_, remote_;
  TestNode node_;
  contract::CreateAccessKeyResponse created_;
};

TEST_F(KeyUsageTest, ASessionNotesItsUseOnlyTwiceAMinute) {
  const Timestamp first = node_.clock().wall_time();
  use();
  node_.clock().advance(AccessKeyUsageTracker::kRecordInterval - std::chrono::seconds(1));
  use();
  EXPECT_EQ(local_.last_used_at(created_.key.id), first);
  node_.clock().advance(std::chrono::seconds(1));
  use();
  EXPECT_EQ(local_.last_used_at(created_.key.id), node_.clock().wall_time());
}

TEST_F(KeyUsageTest, AUseAtAnotherNodeCountsForAWeek) {
  node_.cluster().peer_handler = [this](const consensus::PeerQuery& request) -> Result<std::string> {
    return handle_peer_request({.clock = node_.clock(), .cluster = node_.cluster(), .key_usage = &remote_},
                               request.payload, {});
  };
  EXPECT_FALSE(describe().last_used_at);
  const Timestamp used = node_.clock().wall_time();
  remote_.record_use(created_.key.id, used);
  EXPECT_TRUE(describe().in_use);
  node_.clock().advance(std::chrono::days(7));
  EXPECT_TRUE(describe().last_used_at == used);
  EXPECT_FALSE(describe().in_use);
}

TEST_F(KeyUsageTest, NamesTheNodesThatDoNotAnswer) {
  EXPECT_THAT(describe().missing_nodes, testing::SizeIs(1));
}

}  // namespace
}  // namespace cc::service
