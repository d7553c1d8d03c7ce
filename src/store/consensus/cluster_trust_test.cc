// What an observer can do to a cluster whose nodes have certificates.
#include "base/crypto/test_certificate.h"
#include "base/test_errors.h"
#include "store/consensus/cluster_fixture.h"
#include "store/consensus/messages.h"
#include "store/consensus/storage/log_directory.h"
#include "store/consensus/transport/network_fixture.h"

namespace cc::consensus {
namespace {

// eraftpb.MessageType
enum RaftType : std::uint8_t {
  kPropose = 2,
  kAppend = 3,
  kAppendResponse = 4,
  kRequestVote = 5,
  kSnapshot = 7,
  kHeartbeat = 8,
  kHeartbeatResponse = 9,
  kTransferLeader = 13,
  kTimeoutNow = 14,
  kReadIndex = 15,
};

// An eraftpb.Message that has only numbers.
std::string raft_message(RaftType type, MemberId to, MemberId from, Term term) {
  std::string bytes;
  char field = 0;
  for (std::uint64_t number : {std::uint64_t{type}, to, from, term}) {
    bytes += static_cast<char>(++field << 3);
    for (; number >= 0x80; number >>= 7)
      bytes += static_cast<char>(number | 0x80);
    bytes += static_cast<char>(number);
  }
  return encode(cc_message{.to = to, .kind = CC_MESSAGE, .bytes = {bytes.data(), bytes.size()}});
}

// Voters 1 to 3, and the observer 4.
class ClusterTrustTest : public ClusterTest {
 protected:
  void SetUp() override {
    ClusterTest::SetUp();
    configure_cluster(3);
    configure_node(4, reserve_loopback_endpoint()).join_existing = true;
    for (auto& [id, node] : nodes) {
      const std::string name = std::to_string(id);
      authority_.issue(name);
      node.options.tls_certificate_file = authority_.certificate_file(name);
      node.options.tls_key_file = authority_.key_file(name);
      node.options.tls_ca_file = authority_.ca_file();
    }
    start_all();
    ASSERT_TRUE(change_membership(wait_for_leader(),
                                  {MembershipChange::Kind::add_observer, 4, nodes[4].options.advertise_address}));
    expect_all_to_follow();
  }

  void expect_all_to_follow() {
    for (auto& [id, node] : nodes) {
      EXPECT_TRUE(eventually([&] { return !node.log || read_barrier(id); })) << "node " << id;
    }
    expect_replicas_converge();
  }

  // Replaces the observer by a program with its certificate, its secret and its data.
  std::unique_ptr<TestNode> take_the_observer() {
    stop(4);
    const Options& stolen = nodes[4].options;
    auto attacker = std::make_unique<TestNode>(4, stolen.advertise_address,
                                               NetworkOptions{.cluster_secret = stolen.cluster_secret,
                                                              .tls_certificate_file = stolen.tls_certificate_file,
                                                              .tls_key_file = stolen.tls_key_file,
                                                              .tls_ca_file = stolen.tls_ca_file});
    attacker->info.member_id = LogDirectory::open(stolen.directory, 4).value().member_id();
    attacker->info.command_versions = {};
    attacker->info.bootstrapped = true;
    attacker->start();
    (*attacker)->set_peers(nodes[1].options.initial_peers);
    return attacker;
  }

  static MemberId member_id(TestNode& attacker, NodeNumber voter) {
    MemberId id = 0;
    EXPECT_TRUE(attacker.wait_until([&]() REQUIRES(attacker.mutex) {
      const auto hello = std::ranges::find(attacker.hellos, NodeId(voter), &NodeInfo::node_id);
      if (hello != attacker.hellos.end()) id = hello->member_id;
      return id != 0;
    }));
    return id;
  }

  // Sends the messages, and then a request for a vote. Returns the reply, which comes after the voter has read all.
  Result<std::string> attack(TestNode& attacker, NodeNumber voter, const std::vector<std::string>& messages) {
    const LeaderRequest promotion{.kind = LeaderRequest::Kind::change_membership,
                                  .request_id = ++requests_,
                                  .timeout = kRequestTimeout,
                                  .membership_change = {.kind = MembershipChange::Kind::promote, .node_id = 4}};
    std::optional<Result<std::string>> outcome;
    const auto has_reply = [&]() REQUIRES(attacker.mutex) {
      for (const std::string& bytes : std::exchange(attacker.messages[voter], {})) {
        const DecodedMessage received = decode_message(bytes).value();
        const auto* reply = std::get_if<consensus::LeaderResponse>(&received.content);
        if (reply != nullptr && reply->request_id == promotion.request_id) outcome = reply->result;
      }
      return outcome.has_value();
    };
    EXPECT_TRUE(eventually([&] {
      for (const std::string& message : messages)
        attacker->send(voter, message);
      attacker->send(voter, encode(promotion));
      return attacker.wait_with_short_timeout(has_reply);
    }));
    return outcome.value_or("");
  }

  void issue_observer_certificate() { authority_.issue("4", "IP:127.0.0.1", 3600, "observer"); }

 private:
  TempDirectory certificates_;
  TestCertificateAuthority authority_{certificates_.path()};
  std::uint64_t requests_ = 0;
};

TEST_F(ClusterTrustTest, ObserverCannotActAsAVoter) {
  constexpr Term kHighTerm = 1'000'000;
  const auto attacker = take_the_observer();
  const MemberId own = attacker->info.member_id;
  for (NodeNumber voter = 1; voter <= 3; ++voter) {
    const MemberId to = member_id(*attacker, voter), other = member_id(*attacker, voter % 3 + 1);
    std::vector<std::string> messages{encode(VoterList{.membership_log_index = 1'000'000, .nodes = {4}})};
    for (const RaftType type : {kPropose, kAppend, kAppendResponse, kRequestVote, kSnapshot, kHeartbeat,
                                kHeartbeatResponse, kTransferLeader, kTimeoutNow, kReadIndex}) {
      for (const MemberId from : {own, other}) {
        for (const Term term : {Term{0}, log(voter).status().term, kHighTerm})
          messages.push_back(raft_message(type, to, from, term));
      }
    }
    const auto promoted = attack(*attacker, voter, messages);
    ASSERT_FALSE(promoted);
    EXPECT_EQ(promoted.error().code, Code::permission_denied);
  }
  expect_replicas_converge();
  for (NodeNumber voter = 1; voter <= 3; ++voter) {
    EXPECT_LT(log(voter).status().term, kHighTerm);
    EXPECT_EQ(membership(voter, 4), MemberType::observer);
  }
}

TEST_F(ClusterTrustTest, ObserverCannotTakeTheMemberIdOfAVoter) {
  const auto attacker = take_the_observer();
  NodeInfo claimed = attacker->info;
  claimed.member_id = member_id(*attacker, 2);
  claimed.bootstrapped = false;  // as after the loss of its data directory
  (*attacker)->set_local_info(claimed);
  EXPECT_THAT(attacker->wait_for_rejection().second, HasReason("member_id_of_another_node"));
  expect_replicas_converge();
}

TEST_F(ClusterTrustTest, CertificateForbidsAVoteAlsoAfterARefusedHello) {
  issue_observer_certificate();
  const auto attacker = take_the_observer();
  NodeInfo claimed = attacker->info;
  claimed.restore_id = 1;
  (*attacker)->set_local_info(claimed);
  for (NodeNumber voter = 1; voter <= 3; ++voter)
    EXPECT_FALSE(attack(*attacker, voter, {}));
  claimed.restore_id = 2;  // a node cannot come from two restores
  (*attacker)->set_local_info(claimed);
  ASSERT_TRUE(attacker->wait_until([&]() REQUIRES(attacker->mutex) {
    return std::ranges::all_of(nodes[1].options.initial_peers, [&](const Peer& voter) REQUIRES(attacker->mutex) {
      return std::ranges::any_of(attacker->rejections,
                                 [&](const auto& rejection) { return rejection.first.id == voter.id; });
    });
  }));
  const auto promoted = change_membership(wait_for_leader(), {.kind = MembershipChange::Kind::promote, .node_id = 4});
  ASSERT_FALSE(promoted);
  EXPECT_THAT(promoted.error().message, testing::HasSubstr("OU=observer"));
}

TEST_F(ClusterTrustTest, ObserverCannotMakeAVoterDiscardItsState) {
  std::atomic<bool> outvoted = false;
  stop(1);
  nodes[1].state_machine = std::make_unique<FakeStateMachine>(temp_dir.path() / "1.state");
  nodes[1].log =
      Log::open(nodes[1].options, *nodes[1].state_machine, {.on_state_diverged = [&](Index) { outvoted = true; }})
          .value();
  expect_all_to_follow();
  const auto attacker = take_the_observer();
  const IndexedHash forged{.index = nodes[1].state_machine->committed_commands().back().first, .hash = 12345};
  EXPECT_FALSE(attack(*attacker, 1, {encode(StateHashReport{.last_applied = forged, .quorum_confirmed = forged})}));
  EXPECT_TRUE(eventually([&] { return !log(1).status().diverged_members.empty(); }));
  stop(1);
  EXPECT_FALSE(outvoted);
}

TEST_F(ClusterTrustTest, ObserverForwardsCommands) {
  EXPECT_TRUE(propose_async(log(4), "through the observer").get());
  EXPECT_EQ(change_membership(4, {.kind = MembershipChange::Kind::transfer_leadership}).error().code,
            Code::permission_denied);
}

TEST_F(ClusterTrustTest, VoterFollowsALeaderThatWasPromotedWhileItWasAway) {
  const NodeNumber away = find_follower();
  stop(away);
  ASSERT_TRUE(change_membership(wait_for_leader(), {.kind = MembershipChange::Kind::promote, .node_id = 4}));
  ASSERT_TRUE(eventually([&] { return membership(4, 4) == MemberType::voter; }));
  ASSERT_TRUE(eventually([&] {
    return change_membership(4, {.kind = MembershipChange::Kind::transfer_leadership, .node_id = 4}) || leader() == 4;
  }));
  start(away);
  expect_all_to_follow();
  EXPECT_EQ(membership(away, 4), MemberType::voter);
}

}  // namespace
}  // namespace cc::consensus
