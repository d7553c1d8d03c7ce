#include <gmock/gmock.h>

#include "server/api/native/test_api.h"
#include "server/service/cluster/status.h"

namespace cc::api::native {
namespace {

using consensus::MemberType;
using http::Method;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using Kind = consensus::MembershipChange::Kind;

class Cluster : public testing::Test {
 protected:
  // A cluster of three nodes with this node as its leader by default.
  void make_three(NodeId leader = 1) {
    api.node.cluster().status_hook = [leader](consensus::Status& status) {
      status.leader_id = leader;
      if (leader != status.node_id) status.role = consensus::Role::follower;
      status.members = {{.id = 1, .address = "a:1", .type = MemberType::voter},
                        {.id = 2, .address = "b:1", .type = MemberType::voter, .reachable = true, .match_index = 1},
                        {.id = 3, .address = "c:1", .type = MemberType::observer, .match_index = status.last_index}};
    };
  }
  TestApi api;
};

TEST_F(Cluster, ReturnsMembersLeaderAndProgress) {
  make_three();
  const auto status = json_body(api.get("/v1/cluster"));
  EXPECT_EQ(status.at("leader_id").to_number<int>(), 1);
  EXPECT_FALSE(status.at("stale").as_bool());
  const auto& members = status.at("members").as_array();
  ASSERT_THAT(members, SizeIs(3));
  EXPECT_TRUE(members[0].at("is_leader").as_bool());
  EXPECT_TRUE(members[0].at("reachable").as_bool()) << "it is the one that answers";
  EXPECT_EQ(members[0].at("behind").to_number<int>(), 0);
  EXPECT_TRUE(members[1].at("reachable").as_bool());
  EXPECT_EQ(members[1].at("behind").to_number<std::uint64_t>(), status.at("last").to_number<std::uint64_t>() - 1);
  EXPECT_EQ(members[2].at("membership").as_string(), "observer");
  EXPECT_FALSE(members[2].at("reachable").as_bool());
}

TEST_F(Cluster, SaysThatDetailsAreUnknownWhenTheLeaderDoesNotAnswer) {
  make_three(2);
  const auto status = json_body(api.get("/v1/cluster"));
  const auto& members = status.at("members").as_array();
  EXPECT_TRUE(members[0].as_object().contains("match"));
  EXPECT_FALSE(members[1].as_object().contains("reachable"));
  EXPECT_FALSE(members[2].as_object().contains("behind"));
  EXPECT_EQ(status.at("missing_nodes"), (boost::json::array{2, 3}));
}

TEST_F(Cluster, AsksAStalledMemberForItsOldestWork) {
  const auto stall_node_2 = [](consensus::Status& status) {
    status.members.push_back(
        {.id = 2, .address = "b:1", .type = MemberType::voter, .stalled = true, .reachable = true});
  };
  api.node.cluster().status_hook = stall_node_2;
  const auto member = [&] { return json_body(api.get("/v1/cluster")).at("members").as_array().back().as_object(); };
  EXPECT_TRUE(member().at("stalled").as_bool());
  EXPECT_FALSE(member().contains("oldest_work")) << "it does not answer";
  api.node.cluster().peer_handler = [&](const consensus::PeerQuery& query) -> Result<std::string> {
    consensus::Status own;
    own.node_id = query.target_node;
    own.stalled = true;
    own.oldest_pending_work = {.kind = consensus::PendingWork::Kind::write, .age = std::chrono::seconds(7)};
    stall_node_2(own);
    return service::handle_members_request(own);
  };
  EXPECT_EQ(member().at("oldest_work"), boost::json::parse(R"({"kind": "write", "age_ms": 7000})"));
}

TEST_F(Cluster, ShowsNoMemberAsReachableByTheLastStatusOfALeaderThatHangs) {
  api.node.cluster().status_hook = [](consensus::Status& status) {
    status.stalled = status.left_behind = true;
    status.members.push_back({.id = 2, .address = "b:1", .type = MemberType::voter, .reachable = true});
  };
  const auto status = json_body(api.get("/v1/cluster"));
  EXPECT_TRUE(status.at("members").at(0).at("stalled").as_bool());
  EXPECT_EQ(status.at("missing_nodes"), boost::json::parse("[2]"));
  EXPECT_FALSE(status.contains("counts")) << "they would wait for the log";
}

TEST_F(Cluster, HasAChecksumThatChangesOnlyWithTheState) {
  const auto sum = [&] { return json_body(api.get("/v1/cluster?checksum=true")).at("checksum"); };
  const auto before = sum();
  EXPECT_EQ(sum(), before);
  EXPECT_EQ(before.at("sha256").as_string().size(), 64u);
  EXPECT_EQ(before.at("revision").to_number<Revision>(), api.node.view().revision());
  ASSERT_EQ(api.put("/v1/configs/dev/shop/default/a", "x").status, 201u);
  const auto after = sum();
  EXPECT_NE(after.at("sha256"), before.at("sha256"));
  EXPECT_GT(after.at("applied").to_number<std::uint64_t>(), before.at("applied").to_number<std::uint64_t>());
  EXPECT_FALSE(json_body(api.get("/v1/cluster")).contains("checksum"));
  EXPECT_EQ(api.get("/v1/cluster?checksum=yes").status, 400u);
  api.node.create_user("vera", {{.role = Role::viewer, .scope = {}}});
  EXPECT_EQ(api.get("/v1/cluster?checksum=true", {}, api.node.make_bearer_token("vera")).status, 403u)
      << "it reads everything";
}

TEST_F(Cluster, ChangesMembersAndTransfersLeadership) {
  EXPECT_EQ(api.post("/v1/cluster/members", R"({"node":4,"address":"d:1"})").status, 200u);
  EXPECT_EQ(api.post("/v1/cluster/members", R"({"node":5,"address":"e:1","observer":true})").status, 200u);
  EXPECT_EQ(api.put("/v1/cluster/members/5", R"({"membership":"voter"})").status, 200u);
  EXPECT_EQ(api.put("/v1/cluster/members/5", R"({"membership":"observer"})").status, 200u);
  EXPECT_EQ(api.send(Method::delete_, "/v1/cluster/members/5").status, 200u);
  EXPECT_EQ(api.post("/v1/cluster/transfer", R"({"to":4})").status, 200u);
  const auto moved = api.post("/v1/cluster/transfer", "");
  EXPECT_EQ(moved.status, 200u);
  EXPECT_TRUE(json_body(moved).contains("members"));
  std::vector<std::pair<Kind, NodeId>> requested;
  for (const auto& change : api.node.cluster().membership_changes)
    requested.emplace_back(change.kind, change.node_id);
  EXPECT_THAT(requested,
              testing::ElementsAre(std::pair(Kind::add_voter, NodeId(4)), std::pair(Kind::add_observer, NodeId(5)),
                                   std::pair(Kind::promote, NodeId(5)), std::pair(Kind::demote, NodeId(5)),
                                   std::pair(Kind::remove, NodeId(5)), std::pair(Kind::transfer_leadership, NodeId(4)),
                                   std::pair(Kind::transfer_leadership, NodeId(0))));
}

TEST_F(Cluster, AcceptsNamesAndNumbersAsNodeIds) {
  EXPECT_EQ(api.post("/v1/cluster/members", R"({"node":"node-d","address":"d:1"})").status, 200u);
  EXPECT_EQ(api.send(Method::delete_, "/v1/cluster/members/node-d").status, 200u);
  for (const auto& change : api.node.cluster().membership_changes)
    EXPECT_EQ(change.node_id, NodeId::from_unchecked("node-d"));
  api.node.cluster().status_hook = [](consensus::Status& status) {
    status.leader_id = NodeId::from_unchecked("node-d");
  };
  const auto status = json_body(api.get("/v1/cluster"));
  EXPECT_EQ(status.at("node_id"), boost::json::value(1)) << "a number stays one";
  EXPECT_EQ(status.at("leader_id"), boost::json::value("node-d"));
}

TEST_F(Cluster, RejectsInvalidRequestsWithTheCorrectForm) {
  for (const std::string body :
       {"{}", R"({"node":4})", R"({"node":0,"address":"d:1"})", R"({"node":-1,"address":"d:1"})",
        R"({"node":"a b","address":"d:1"})", R"({"node":4,"address":"d"})",
        R"({"node":4,"address":"d:1","observer":"no"})", R"({"node":4,"address":"d:1","a":1})"})
    EXPECT_EQ(api.post("/v1/cluster/members", body).status, 400u) << body;
  const auto joining = api.put("/v1/cluster/members/4", R"({"membership":"joining"})");
  EXPECT_EQ(joining.status, 400u);
  EXPECT_THAT(joining.body(), HasSubstr(R"("reason":"membership_word_unknown")"));
  EXPECT_EQ(api.put("/v1/cluster/members/a@b", R"({"membership":"voter"})").status, 400u);
  EXPECT_EQ(api.send(Method::delete_, "/v1/cluster/members/0").status, 400u);
  EXPECT_EQ(api.post("/v1/cluster/transfer", R"({"to":0})").status, 400u);
  EXPECT_EQ(api.send(Method::post, "/v1/cluster/transfer", "", {}, "").status, 401u);
  EXPECT_THAT(api.node.cluster().membership_changes, IsEmpty());
}

TEST_F(Cluster, ReturnsTheStatusOfRejectedChanges) {
  api.node.cluster().on_membership_change = [](const auto&) { return fail(Code::not_found, "there is no node 9"); };
  EXPECT_EQ(api.send(Method::delete_, "/v1/cluster/members/9").status, 404u);
  api.node.cluster().on_membership_change = [](const auto&) { return fail(Code::unavailable, "there is no leader"); };
  EXPECT_EQ(api.send(Method::delete_, "/v1/cluster/members/9").header("Retry-After"), "1");
}

}  // namespace
}  // namespace cc::api::native
