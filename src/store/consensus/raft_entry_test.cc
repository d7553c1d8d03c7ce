// Tests the conversion of a log on disk for raft-rs.
#include "store/consensus/raft_entry.h"

#include <gmock/gmock.h>

#include "store/consensus/storage/entry_frame.h"

namespace cc::consensus {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

constexpr Index kNothing = 0;

MemberList make_voters(std::initializer_list<MemberId> ids) {
  MemberList members;
  for (const MemberId id : ids)
    members.items.push_back({.member_id = id,
                             .address = fmt::format("10.0.0.{}:7848", id),
                             .node_id = NodeId::from_unchecked(std::to_string(id))});
  return members;
}

Entry owned(Entry entry, std::string bytes) {
  const auto owner = std::make_shared<const std::string>(std::move(bytes));
  entry.bytes = *owner;
  entry.bytes_owner = owner;
  return entry;
}
// The initial members, or those after a recovery.
Entry list(const MemberList& members, Term term = 1) {
  return owned({.term = term, .kind = EntryKind::membership}, members.encode());
}
Entry make_change_entry(const MemberList& from, const MemberList& to) {
  const std::vector<cc_conf_change> changes = diff_members(from, to);
  const cc_bytes data = cc_encode_conf_change(changes.data(), changes.size(), to_ffi_bytes(to.encode()));
  Entry entry = to_disk_entry({.index = 0, .term = 1, .kind = CC_MEMBERS, .data = data, .members = {}});
  cc_bytes_free(data);
  return entry;
}
Entry command(std::string_view text, Term term = 1) {
  Entry entry = make_framed_entry(text);
  entry.term = term;
  return entry;
}

std::vector<std::uint64_t> entry_kinds(const InitialRaftState& start) {
  std::vector<std::uint64_t> kinds;
  for (const cc_entry& entry : start.entries)
    kinds.push_back(entry.kind);
  return kinds;
}

TEST(RestartPoint, InitialMembersKnowOnlyAppliedEntriesAsCommitted) {
  LogStorage::PersistentState log{
      .term = 2, .entries = {list(make_voters({1, 2, 3})), command("a"), command("b"), command("c", 2)}};
  const auto start = compute_initial_state(log, 1, 3);
  ASSERT_TRUE(start);
  EXPECT_EQ(start->commit_index, 3u);
  EXPECT_EQ(start->term, 1u);
  EXPECT_EQ(start->members, make_voters({1, 2, 3}));
  EXPECT_EQ(start->membership_log_index, 1u);
  EXPECT_THAT(entry_kinds(*start), ElementsAre(CC_COMMAND, CC_COMMAND, CC_COMMAND)) << "not who founded it";
  EXPECT_EQ(compute_initial_state(log, 1, kNothing)->commit_index, 1u) << "that list is on all founders' disks";
}

TEST(RestartPoint, OnlyVoterKnowsAllEntriesAsCommitted) {
  MemberList members = make_voters({1, 2});
  members.items[1].type = MemberType::observer;
  const LogStorage::PersistentState log{
      .entries = {list(make_voters({1})), command("a"), make_change_entry(make_voters({1}), members), command("b")}};
  const auto start = compute_initial_state(log, 1, kNothing);
  ASSERT_TRUE(start);
  EXPECT_EQ(start->commit_index, 4u);
  EXPECT_EQ(start->members, members);
  EXPECT_THAT(entry_kinds(*start), ElementsAre(CC_COMMAND, CC_MEMBERS, CC_COMMAND));
  EXPECT_EQ(compute_initial_state(log, 2, kNothing)->commit_index, 1u) << "the observer knows nothing of the kind";
}

TEST(RestartPoint, BeginsAfterTheMemberListOfARecovery) {
  const LogStorage::PersistentState log{
      .entries = {list(make_voters({1, 2, 3})), command("a"), list(make_voters({2})), command("b")}};
  const auto start = compute_initial_state(log, 2, kNothing);
  ASSERT_TRUE(start);
  EXPECT_EQ(start->commit_index, 4u);
  EXPECT_EQ(start->members, make_voters({2}));
  EXPECT_THAT(start->entries, SizeIs(1));
}

TEST(RestartPoint, IgnoresACorrectedAddress) {
  MemberList moved = make_voters({1, 2, 3});
  moved.items[2].address = "10.0.0.33:7848";
  const LogStorage::PersistentState log{
      .entries = {list(make_voters({1, 2, 3})), make_framed_entry(moved.encode(), FrameType::member_metadata)}};
  const auto start = compute_initial_state(log, 1, 2);
  ASSERT_TRUE(start);
  EXPECT_THAT(entry_kinds(*start), ElementsAre(CC_COMMAND));
  EXPECT_EQ(start->members, moved);
}

TEST(RestartPoint, RejectsACommandWithoutAFrame) {
  const LogStorage::PersistentState log{.entries = {list(make_voters({1})), owned({.term = 1}, std::string(16, '\0'))}};
  const auto start = compute_initial_state(log, 1, kNothing);
  ASSERT_FALSE(start);
  EXPECT_EQ(start.error().code, Code::corruption);
}

TEST(RestartPoint, IsTheSnapshotWithoutALog) {
  LogStorage::PersistentState log{.term = 5, .first_index = 10};
  log.snapshot = {.index = 9, .term = 4, .members = make_voters({1, 2, 3}), .membership_log_index = 7};
  const auto start = compute_initial_state(log, 1, 8);
  ASSERT_TRUE(start);
  EXPECT_EQ(start->commit_index, 9u);
  EXPECT_EQ(start->term, 4u);
  EXPECT_THAT(start->entries, IsEmpty());
}

TEST(RaftEntry, RoundTrips) {
  const MemberList before = make_voters({1, 2}), after = make_voters({1, 2, 3});
  const std::vector<cc_conf_change> changes = diff_members(before, after);
  ASSERT_THAT(changes, SizeIs(1));
  EXPECT_EQ(changes[0].id, 3u);
  const std::string context = after.encode();
  const cc_bytes data = cc_encode_conf_change(changes.data(), 1, {context.data(), context.size()});
  const Entry change = to_disk_entry({.index = 2, .term = 7, .kind = CC_MEMBERS, .data = data, .members = {}});
  EXPECT_EQ(change.bytes.size() % 8, 0u);
  EXPECT_EQ(decode_membership_entry(change), after);
  const LogStorage::PersistentState log{.entries = {list(before), change}};
  const auto start = compute_initial_state(log, 1, kNothing);
  ASSERT_TRUE(start);
  ASSERT_THAT(start->entries, SizeIs(1));
  EXPECT_EQ(std::string_view(static_cast<const char*>(start->entries[0].data.data), start->entries[0].data.size),
            std::string_view(static_cast<const char*>(data.data), data.size));
  cc_bytes_free(data);
}

TEST(RaftEntry, RemovesMembersBeforeItAddsOthers) {
  MemberList next = make_voters({1, 2, 3});
  next.items[2].member_id = 30;
  next.items[2].type = MemberType::joining;
  const auto changes = diff_members(make_voters({1, 2, 3}), next);
  ASSERT_THAT(changes, SizeIs(2));
  EXPECT_EQ(changes[0].kind, CC_REMOVE);
  EXPECT_EQ(changes[0].id, 3u);
  EXPECT_EQ(changes[1].kind, CC_ADD_LEARNER);
}

}  // namespace
}  // namespace cc::consensus
