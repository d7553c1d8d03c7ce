#include "store/consensus/messages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "store/consensus/errors.h"
#include "store/consensus/snapshot/snapshot_message.h"
#include "store/consensus/wire.h"

namespace cc::consensus {
namespace {

// Each test runs with the messages of this release, and with those of a later one.
class MessagesTest : public testing::TestWithParam<bool> {
 protected:
  static constexpr std::string_view kUnknownField = "\xc0\x3e\x01";  // number 1000

  template <class Kind>
  Kind round_trip(std::string bytes) {
    if (GetParam()) {
      // A second occurrence of the message's kind is merged into the first one.
      const int kind = parse_proto<peer::Message>(bytes).value().kind_case();
      bytes += {static_cast<char>(kind << 3 | 2), static_cast<char>(kUnknownField.size())};
      bytes.append(kUnknownField).append(kUnknownField);  // in the kind, and beside it
    }
    last_ = decode_message(std::move(bytes)).value();
    return std::get<Kind>(last_.content);
  }

 private:
  DecodedMessage last_;
};
INSTANTIATE_TEST_SUITE_P(, MessagesTest, testing::Bool(), [](const auto& param_info) {
  return param_info.param ? "WithUnknownFields" : "OfThisRelease";
});

TEST_P(MessagesTest, CarryMessagesOfRaft) {
  for (const std::size_t size : {0u, 127u, 128u, 5u << 20}) {
    const std::string bytes(size, '\xff');
    const cc_bytes view{bytes.data(), bytes.size()};
    const auto message = round_trip<RaftMessage>(encode(cc_message{.kind = CC_MESSAGE, .bytes = view}));
    EXPECT_TRUE(message.bytes == bytes && !message.is_snapshot) << size;
    EXPECT_TRUE(round_trip<RaftMessage>(encode(cc_message{.kind = CC_MESSAGE_SNAPSHOT, .bytes = view})).is_snapshot);
  }
}

TEST_P(MessagesTest, CarrySnapshotOffers) {
  const SnapshotMessage offer{.reference = {.last_applied = {.index = 9}, .size_bytes = 100},
                              .members = {{{.member_id = 1, .address = "127.0.0.1:7848", .node_id = 1}}},
                              .membership_log_index = 7};
  const auto decoded = SnapshotMessage::decode(offer.encode().append(GetParam() ? kUnknownField : "")).value();
  EXPECT_EQ(decoded.reference.last_applied.index, 9u);
  EXPECT_EQ(decoded.members, offer.members);
  EXPECT_EQ(decoded.membership_log_index, 7u);
}

TEST_P(MessagesTest, CarryRequests) {
  const auto proposal = round_trip<LeaderRequest>(
      encode(LeaderRequest{.request_id = ~0ull, .timeout = Log::Timeout(5), .payload = "\xff"}));
  EXPECT_EQ(proposal.kind, LeaderRequest::Kind::propose);
  EXPECT_EQ(proposal.request_id, ~0ull);
  EXPECT_EQ(proposal.timeout.count(), 5);
  EXPECT_EQ(proposal.payload, "\xff");
  for (int number = 0; number <= static_cast<int>(MembershipChange::Kind::step_down); ++number) {
    const MembershipChange change{
        .kind = static_cast<MembershipChange::Kind>(number), .node_id = number, .address = "a:1"};
    const auto decoded = round_trip<LeaderRequest>(
        encode(LeaderRequest{.kind = LeaderRequest::Kind::change_membership, .membership_change = change}));
    EXPECT_EQ(decoded.kind, LeaderRequest::Kind::change_membership);
    EXPECT_EQ(decoded.membership_change.kind, change.kind);
    EXPECT_EQ(decoded.membership_change.node_id, change.node_id);
    EXPECT_EQ(decoded.membership_change.address, change.address);
  }
}

TEST_P(MessagesTest, CarryReplies) {
  const auto done =
      round_trip<LeaderResponse>(encode(LeaderResponse{.request_id = 3, .result = "outcome", .barrier_index = 4}));
  EXPECT_EQ(done.request_id, 3u);
  EXPECT_EQ(done.result.value(), "outcome");
  EXPECT_EQ(done.barrier_index, 4u);
  const Error error = errors::CommandTooLarge{.size = "2 MiB", .limit = "1 MiB"};
  const Error decoded =
      round_trip<LeaderResponse>(encode(LeaderResponse{.result = fail(error, R"({"a":1})")})).result.error();
  EXPECT_EQ(decoded.code, error.code);
  EXPECT_EQ(decoded.message, error.message);
  EXPECT_EQ(decoded.reason, error.reason);
  EXPECT_EQ(decoded.values, error.values);
  EXPECT_EQ(decoded.details_json, R"({"a":1})");
}

TEST_P(MessagesTest, CarryReports) {
  using std::chrono::nanoseconds;
  const StateHashReport hashes{.last_applied = {.index = 1, .hash = 2},
                               .quorum_confirmed = {.index = 3, .hash = ~0ull}};
  EXPECT_EQ(round_trip<StateHashReport>(encode(hashes)), hashes);
  const auto voters = round_trip<VoterList>(encode(VoterList{.membership_log_index = 5, .nodes = {1, 2}}));
  EXPECT_EQ(voters.membership_log_index, 5u);
  EXPECT_THAT(voters.nodes, testing::ElementsAre(NodeId(1), NodeId(2)));
  for (const auto flag : {&ProgressReport::is_up_to_date, &ProgressReport::has_waiters, &ProgressReport::slow,
                          &ProgressReport::stalled, &ProgressReport::persistently_stale}) {
    ProgressReport progress{.delivered_index = 1,
                            .sent_at = SteadyTime(nanoseconds(2)),
                            .receiver_clock_lower_bound = SteadyTime(nanoseconds(3)),
                            .follower_term = 4,
                            .commit_index = 5,
                            .latencies = {.write = nanoseconds(6), .apply = nanoseconds(7)}};
    progress.*flag = true;
    EXPECT_EQ(round_trip<ProgressReport>(encode(progress)), progress);
  }
}

TEST_P(MessagesTest, CarryCalls) {
  const auto call = round_trip<PeerQueryRequest>(
      encode(PeerQueryRequest{.request_id = 1,
                              .timeout = Log::Timeout(2),
                              .query = {.target_node = 3, .payload = "?", .max_response_bytes = 4}}));
  EXPECT_EQ(call.request_id, 1u);
  EXPECT_EQ(call.timeout.count(), 2);
  EXPECT_EQ(call.query.target_node, 3);
  EXPECT_EQ(call.query.payload, "?");
  EXPECT_EQ(call.query.max_response_bytes, 4u);
  for (const auto& payload : std::vector<std::optional<std::string>>{std::nullopt, "", "!"}) {
    const auto response = round_trip<PeerQueryResponse>(encode(PeerQueryResponse{.request_id = 1, .payload = payload}));
    EXPECT_EQ(response.request_id, 1u);
    EXPECT_EQ(response.payload, payload);
  }
}

TEST(Messages, OfAnUnknownKindAreNotUnderstood) {
  EXPECT_EQ(decode_message("\xc2\x3e\x02\x08\x01").error().code, Code::corruption);  // kind 1000
  peer::Message later;
  later.mutable_request()->set_kind(static_cast<peer::Request::Kind>(100));
  EXPECT_EQ(decode_message(later.SerializeAsString()).error().code, Code::corruption);
}

TEST(Messages, WithAnUnknownErrorKeepItsText) {
  peer::Message later;
  peer::Error& error = *later.mutable_reply()->mutable_error();
  error.set_code("of_a_later_release");
  error.set_reason("of_a_later_release");
  error.set_message("the text");
  const Error decoded =
      std::get<LeaderResponse>(decode_message(later.SerializeAsString()).value().content).result.error();
  EXPECT_EQ(decoded.code, Code::internal);
  EXPECT_EQ(decoded.message, "the text");
}

TEST(Messages, MayHaveTheirPayloadAtTheEnd) {
  peer::Message kind, payload;
  kind.mutable_raft();
  payload.set_payload("bytes");
  const DecodedMessage decoded = decode_message(kind.SerializeAsString() + payload.SerializeAsString()).value();
  EXPECT_EQ(std::get<RaftMessage>(decoded.content).bytes, "bytes");
}

TEST(Messages, ThatAreCutOffAreNotUnderstood) {
  const std::string whole = encode(LeaderRequest{.request_id = 1, .payload = std::string(200, 'x')});
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_FALSE(decode_message(whole.substr(0, size))) << size;
}

TEST(Messages, HaveNoTimesThatOverflow) {
  EXPECT_FALSE(decode_message(encode(ProgressReport{.sent_at = SteadyTime::max()})));
  EXPECT_FALSE(decode_message(encode(ProgressReport{.receiver_clock_lower_bound = SteadyTime::max()})));
  constexpr auto kMax = SteadyTime::duration::max();
  const DecodedMessage decoded =
      decode_message(encode(ProgressReport{.latencies = {.write = kMax, .apply = kMax}})).value();
  const Latencies times = std::get<ProgressReport>(decoded.content).latencies;
  EXPECT_LT(std::max(times.write, times.apply), kMax / 1000);
}

}  // namespace
}  // namespace cc::consensus
