// Promises of cc_raft.h that the simulation does not test.
#include "store/consensus/engine/cc_raft.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::consensus {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

cc_bytes view(std::string_view bytes) {
  return {bytes.data(), bytes.size()};
}

std::string copy(cc_bytes bytes) {
  return {static_cast<const char*>(bytes.data), bytes.size};
}

std::string take(cc_bytes bytes) {
  std::string out = copy(bytes);
  cc_bytes_free(bytes);
  return out;
}

std::string encode_members(const std::vector<std::uint64_t>& voters, const std::vector<std::uint64_t>& learners = {}) {
  return take(cc_encode_members(voters.data(), voters.size(), learners.data(), learners.size()));
}

// "1 2 (3)": voters 1 and 2, learner 3. "1 2 old 1": the voters change from 1 to 1 and 2.
std::string describe(std::string_view members) {
  std::string out;
  cc_for_each_member(view(members), &out, [](void* text, std::uint64_t id, bool voter, bool old) {
    std::string& described = *static_cast<std::string*>(text);
    const std::string number = std::to_string(id);
    described += (described.empty() ? "" : " ") + (old ? "old " + number : voter ? number : "(" + number + ")");
  });
  return out;
}

struct Entry {
  std::uint64_t index, term;
  std::string data;
  std::uint64_t kind = CC_COMMAND;
};

struct Start {
  std::uint64_t id = 1;
  std::uint64_t commit = 0;
  std::string members = encode_members({1});
  std::uint64_t snapshot_index = 1;
  std::vector<Entry> log = {};
};

// One member. Its disk is fast, except that a snapshot can be written forever.
class Member {
 public:
  struct Message {
    std::uint64_t from, to, kind;
    std::string bytes;
  };

  explicit Member(const Start& start) : id(start.id) {
    std::vector<cc_entry> entries;
    for (const Entry& entry : start.log)
      entries.push_back({entry.index, entry.term, entry.kind, view(entry.data), {}});
    const cc_snapshot snapshot{start.snapshot_index, 1, view(start.members), {}};
    const cc_raft_options options{.id = id,
                                  .election_ticks = 10,
                                  .heartbeat_ticks = 2,
                                  .max_message_bytes = 1 << 20,
                                  .max_inflight_messages = 16,
                                  .max_uncommitted_bytes = 1 << 20,
                                  .seed = id};
    raft.reset(cc_raft_new(&options, 1, 0, start.commit, &snapshot, entries.data(), entries.size()));
    if (raft) work();
  }

  void work() {
    take_work();
    cc_raft_announce_commit(raft.get());
    take_work();
  }
  // Does the work that cc_raft_take_ready() returns.
  void take_work() {
    while (const std::unique_ptr<cc_ready, decltype(&cc_ready_free)> ready{cc_raft_take_ready(raft.get()),
                                                                           cc_ready_free}) {
      for (std::size_t i = 0; i < ready->message_count; ++i)
        send(ready->messages[i]);
      for (std::size_t i = 0; i < ready->committed_count; ++i) {
        const cc_entry& entry = ready->committed[i];
        applied.push_back({entry.index, entry.term, copy(entry.data), entry.kind});
        if (entry.kind == CC_MEMBERS) members = copy(entry.members);
      }
      writes_snapshot = writes_snapshot || (snapshots_take_forever && ready->snapshot.index > 0);
      if (writes_snapshot) continue;
      for (std::size_t i = 0; i < ready->persisted_message_count; ++i)
        send(ready->persisted_messages[i]);
      cc_raft_on_persisted(raft.get(), ready->number);
    }
  }
  void send(const cc_message& message) { sent.push_back({id, message.to, message.kind, copy(message.bytes)}); }

  bool receive(const Message& message) {
    const bool worked = cc_raft_step(raft.get(), message.from, view(message.bytes));
    work();
    return worked;
  }
  void tick(int times) {
    for (; times > 0; --times) {
      cc_raft_tick(raft.get());
      work();
    }
  }
  void campaign() {
    cc_raft_campaign(raft.get());
    work();
  }
  std::uint64_t propose(std::string_view command) {
    const cc_bytes bytes = view(command);
    const std::uint64_t index = cc_raft_propose(raft.get(), &bytes, 1);
    work();
    return index;
  }
  cc_status status() const {
    cc_status out{};
    cc_raft_status(raft.get(), &out);
    return out;
  }
  bool is_leader() const { return status().role == 2; }

  std::uint64_t id;
  std::unique_ptr<cc_raft, decltype(&cc_raft_free)> raft{nullptr, cc_raft_free};
  std::vector<Message> sent;
  std::vector<Entry> applied;
  std::string members;
  bool snapshots_take_forever = false, writes_snapshot = false;
};

// Delivers all messages between two members until none is left.
void exchange(Member& a, Member& b) {
  while (!a.sent.empty() || !b.sent.empty()) {
    for (const Member::Message& message : std::exchange(a.sent, {}))
      if (message.to == b.id) b.receive(message);
    for (const Member::Message& message : std::exchange(b.sent, {}))
      if (message.to == a.id) a.receive(message);
  }
}

std::optional<Member::Message> last_to(Member& member, std::uint64_t to) {
  for (auto message = member.sent.rbegin(); message != member.sent.rend(); ++message)
    if (message->to == to) return *message;
  return std::nullopt;
}

TEST(RaftInterface, ListsMembers) {
  EXPECT_EQ(describe(encode_members({1, 2}, {3})), "1 2 (3)");
  EXPECT_EQ(describe(encode_members({})), "");
  EXPECT_EQ(describe("no list of members"), "");
}

TEST(RaftInterface, SingleVoterCommitsItsProposals) {
  Member member({});
  member.campaign();
  ASSERT_TRUE(member.is_leader());
  EXPECT_EQ(member.propose("first"), 3);  // the new leader's empty entry is 2
  ASSERT_EQ(member.applied.size(), 2);
  EXPECT_EQ(member.applied[0].data, "");
  EXPECT_EQ(member.applied[1].data, "first");
}

// A leader and a follower with a new command, which the follower has acknowledged.
class RaftCommit : public testing::Test {
 protected:
  RaftCommit() {
    leader.tick(20);
    exchange(leader, follower);
    index = leader.propose("a command");
    for (const Member::Message& message : std::exchange(leader.sent, {}))
      follower.receive(message);
    for (const Member::Message& message : std::exchange(follower.sent, {})) {
      cc_raft_step(leader.raft.get(), message.from, view(message.bytes));
      leader.take_work();
    }
  }

  const std::string members = encode_members({1, 2});
  Member leader{{.members = members}}, follower{{.id = 2, .members = members}};
  std::uint64_t index = 0;
};

TEST_F(RaftCommit, IndexIsSentWithTheNextEntries) {
  ASSERT_EQ(leader.status().commit, index);
  EXPECT_THAT(leader.sent, IsEmpty());
  leader.propose("another");
  ASSERT_EQ(leader.sent.size(), 1);
  follower.receive(leader.sent.front());
  EXPECT_EQ(follower.status().commit, index);
}

TEST_F(RaftCommit, IndexIsSentAloneIfNoEntriesFollow) {
  leader.work();
  ASSERT_EQ(leader.sent.size(), 1);
  follower.receive(leader.sent.front());
  EXPECT_EQ(follower.status().commit, index);
  leader.sent.clear();
  leader.work();
  EXPECT_THAT(leader.sent, IsEmpty());
}

TEST(RaftInterface, AppliesMembershipChangesOfALogFromAnotherEngine) {
  const std::vector<cc_conf_change> changes{{CC_ADD_VOTER, 2}, {CC_ADD_LEARNER, 3}};
  const std::string change = take(cc_encode_conf_change(changes.data(), changes.size(), view("the addresses")));
  const Member member({.commit = 3, .log = {{2, 1, "a command"}, {3, 1, change, CC_MEMBERS}}});
  ASSERT_EQ(member.applied.size(), 2);
  EXPECT_EQ(member.applied[0].data, "a command");
  EXPECT_EQ(member.applied[1].data, "the addresses");
  EXPECT_EQ(describe(member.members), "1 2 (3) old 1") << "several changes at once go through a joint configuration";
}

TEST(RaftInterface, RejectsAChangeDuringAnotherOne) {
  Member member({});
  member.campaign();
  const std::vector<cc_conf_change> changes{{CC_ADD_VOTER, 2}};
  EXPECT_TRUE(member.status().can_change_membership);
  EXPECT_EQ(cc_raft_propose_conf_change(member.raft.get(), changes.data(), changes.size(), {}), 3);
  EXPECT_FALSE(member.status().can_change_membership);
  EXPECT_EQ(cc_raft_propose_conf_change(member.raft.get(), changes.data(), changes.size(), {}), 0);
}

TEST(RaftInterface, StartsWithALogThatOverlapsTheSnapshot) {
  const std::vector<Entry> log{{3, 1, "c"}, {4, 1, "d"}, {5, 1, "e"}, {6, 1, "f"}};
  Member member({.snapshot_index = 5, .log = log});
  ASSERT_TRUE(member.raft);
  EXPECT_EQ(member.status().last, 6);
  EXPECT_EQ(member.status().commit, 5);
  EXPECT_THAT(member.applied, IsEmpty());
  member.campaign();
  ASSERT_EQ(member.applied.size(), 2);
  EXPECT_EQ(member.applied[0].data, "f");
}

TEST(RaftInterface, DoesNotStartWithAGapAfterTheSnapshotOrWithoutMembers) {
  EXPECT_FALSE(Member({.snapshot_index = 5, .log = {{7, 1, "g"}}}).raft);
  EXPECT_FALSE(Member({.members = "no list of members"}).raft);
}

TEST(RaftInterface, NamesTheOfferedSnapshotInItsMessage) {
  const std::string members = encode_members({1, 2});
  Member leader({.members = members, .snapshot_index = 5});
  Member follower({.id = 2, .members = members});
  // The follower's log ends at 1 and the leader's starts at 6.
  std::optional<Member::Message> offer;
  for (int i = 0; i < 100 && !offer; ++i) {
    leader.tick(1);
    for (const Member::Message& message : std::exchange(leader.sent, {})) {
      if (message.kind == CC_MESSAGE_SNAPSHOT) offer = message;
      follower.receive(message);
    }
    for (const Member::Message& message : std::exchange(follower.sent, {}))
      leader.receive(message);
  }
  ASSERT_TRUE(offer);
  cc_snapshot snapshot{};
  ASSERT_TRUE(cc_message_snapshot(view(offer->bytes), &snapshot));
  EXPECT_EQ(snapshot.index, 5);
  EXPECT_EQ(describe(copy(snapshot.members)), "1 2");
  EXPECT_FALSE(cc_message_snapshot(view("no message"), &snapshot));
}

// A follower that lost its data but kept its id: raft-rs panics, because the leader knows that the follower had more
// entries.
class RaftPanic : public testing::Test {
 protected:
  RaftPanic() {
    panics().clear();
    cc_raft_set_panic_hook([](const char* text) { panics().emplace_back(text); });
    leader.tick(20);
    Member complete({.id = 2, .members = members});
    exchange(leader, complete);
    leader.propose("a command");
    exchange(leader, complete);
    leader.tick(2);
    heartbeat = last_to(leader, 2).value();
  }
  ~RaftPanic() override { cc_raft_set_panic_hook(nullptr); }
  static std::vector<std::string>& panics() {
    static std::vector<std::string> texts;
    return texts;
  }

  const std::string members = encode_members({1, 2});
  Member leader{{.members = members}};
  Member::Message heartbeat;
};

TEST_F(RaftPanic, StopsTheEngineWithAReason) {
  Member empty({.id = 2, .members = members});
  EXPECT_STREQ(cc_raft_error(empty.raft.get()), "");
  EXPECT_FALSE(empty.receive(heartbeat));
  EXPECT_THAT(cc_raft_error(empty.raft.get()), HasSubstr("out of range"));

  EXPECT_FALSE(cc_raft_tick(empty.raft.get()));
  EXPECT_EQ(cc_raft_take_ready(empty.raft.get()), nullptr);
  EXPECT_EQ(empty.propose("another"), 0);
  EXPECT_EQ(empty.status().role, 0);
  EXPECT_TRUE(cc_raft_tick(leader.raft.get())) << "other engines of the process work on";
}

TEST_F(RaftPanic, IsReportedToTheHookAndNotPrinted) {
  Member empty({.id = 2, .members = members});
  testing::internal::CaptureStderr();
  empty.receive(heartbeat);
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
  EXPECT_THAT(panics(), ElementsAre(HasSubstr("out of range")));
  EXPECT_THAT(panics(), ElementsAre(HasSubstr("raft_log.rs:")));
}

TEST_F(RaftPanic, DoesNotHappenForMessagesToAnotherId) {
  Member other({.id = 3, .members = members});
  EXPECT_TRUE(other.receive(heartbeat));
  Member empty({.id = 2, .members = members});
  heartbeat.from = 3;
  EXPECT_TRUE(empty.receive(heartbeat)) << "the connection belongs to another member than the message says";
}

// Three members of which the first leads.
class RaftLeaderLost : public testing::Test {
 protected:
  RaftLeaderLost() {
    leader.tick(20);
    for (int i = 0; i < 5; ++i) {  // exchange() drops messages to others
      exchange(leader, second);
      leader.tick(2);
      exchange(leader, third);
      leader.tick(2);
    }
    leader.sent.clear();
    second.sent.clear();
    third.sent.clear();
  }
  static void lose_leader(Member& member) {
    cc_raft_forget_leader(member.raft.get(), 1);
    member.work();
  }

  const std::string members = encode_members({1, 2, 3});
  Member leader{{.members = members}}, second{{.id = 2, .members = members}}, third{{.id = 3, .members = members}};
};

TEST_F(RaftLeaderLost, MajorityElectsAnotherLeaderWithoutATimeout) {
  ASSERT_TRUE(leader.is_leader());
  ASSERT_EQ(third.status().leader, 1);
  lose_leader(second);
  lose_leader(third);
  second.campaign();
  exchange(second, third);
  EXPECT_TRUE(second.is_leader());
  EXPECT_EQ(third.status().leader, 2);
}

TEST_F(RaftLeaderLost, LeaderRemainsWhileAMajorityHearsFromIt) {
  const std::uint64_t term = leader.status().term;
  lose_leader(second);
  second.campaign();
  EXPECT_EQ(second.sent.size(), 2);
  for (const Member::Message& message : std::exchange(second.sent, {}))
    (message.to == 1 ? leader : third).receive(message);
  exchange(second, leader);
  exchange(second, third);
  EXPECT_FALSE(second.is_leader());
  EXPECT_TRUE(leader.is_leader());
  EXPECT_EQ(third.status().leader, 1);
  leader.tick(2);
  exchange(leader, second);
  EXPECT_EQ(second.status().leader, 1);
  for (const Member* const member : {&leader, &second, &third})
    EXPECT_EQ(member->status().term, term) << member->id;
}

TEST_F(RaftLeaderLost, SignsOfLifeTakeThePlaceOfHeartbeats) {
  for (int i = 0; i < 100; ++i) {
    cc_raft_report_alive(leader.raft.get(), 2);
    cc_raft_report_alive(second.raft.get(), 1);
    cc_raft_report_alive(third.raft.get(), 2);
    for (Member* const member : {&leader, &second, &third})
      member->tick(1);
  }
  EXPECT_TRUE(leader.is_leader());
  EXPECT_EQ(second.status().leader, 1);
  EXPECT_EQ(third.status().leader, 0) << "only those of the leader count";
  leader.tick(100);
  EXPECT_FALSE(leader.is_leader());
}

// raft-rs probes a reconnected follower for as long as the group is idle, and then sends the next entry again at each
// heartbeat response, until the first copy is acknowledged.
TEST_F(RaftLeaderLost, EntryIsSentOnceToAFollowerThatHasReconnected) {
  leader.tick(2);
  exchange(leader, second);
  cc_raft_report_unreachable(leader.raft.get(), 2);
  leader.tick(2);
  second.receive(last_to(leader, 2).value());
  const Member::Message late_response = last_to(second, 1).value();
  leader.propose("a large import");
  leader.receive(late_response);
  const auto has_the_entry = [](const Member::Message& message) {
    return message.to == 2 && message.bytes.contains("a large import");
  };
  EXPECT_EQ(std::ranges::count_if(leader.sent, has_the_entry), 1);
}

TEST_F(RaftLeaderLost, ForgetsOnlyTheNamedLeader) {
  cc_raft_forget_leader(second.raft.get(), 3);
  EXPECT_EQ(second.status().leader, 1);
  cc_raft_forget_leader(leader.raft.get(), 1);
  EXPECT_TRUE(leader.is_leader());
}

TEST(RaftInterface, NodeWithoutAVoteDoesNotCampaign) {
  Member learner({.id = 2, .members = encode_members({1}, {2})});
  learner.campaign();
  EXPECT_EQ(learner.status().role, 0);
  EXPECT_THAT(learner.sent, IsEmpty());
}

// The leader transfers its leadership to a follower. The message is late: the follower writes a snapshot by now.
TEST(RaftInterface, IgnoresALateTransferWhileASnapshotIsWritten) {
  const std::string members = encode_members({1, 2, 3});
  Member leader({.members = members});
  Member follower({.id = 2, .members = members});
  Member third({.id = 3, .members = members});
  leader.tick(20);
  exchange(leader, follower);
  ASSERT_TRUE(leader.is_leader());
  cc_raft_transfer_leader(leader.raft.get(), 2);
  leader.work();
  const Member::Message late = last_to(leader, 2).value();
  leader.sent.clear();

  // The transfer fails, and the follower lacks entries that the leader has removed.
  for (int i = 0; i < 20; ++i) {
    leader.tick(1);
    exchange(leader, third);
  }
  ASSERT_TRUE(leader.is_leader());
  const std::uint64_t index = leader.propose("a command");
  exchange(leader, third);
  ASSERT_EQ(leader.status().commit, index);
  const cc_snapshot snapshot{index, leader.status().term, view(members), view("a file")};
  ASSERT_TRUE(cc_raft_compact(leader.raft.get(), &snapshot, index));

  follower.snapshots_take_forever = true;
  for (int i = 0; i < 20 && !follower.writes_snapshot; ++i) {
    leader.tick(1);
    exchange(leader, follower);
    exchange(leader, third);
  }
  ASSERT_TRUE(follower.writes_snapshot);
  EXPECT_TRUE(follower.receive(late)) << cc_raft_error(follower.raft.get());
}

}  // namespace
}  // namespace cc::consensus
