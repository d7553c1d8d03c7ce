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
  Kind passed(std::string bytes) {
    if (GetParam()) {
      // A second occurrence of the message's kind is merged into the first one.
      const int kind = parse_as<peer::Message>(bytes).value().kind_case();
      bytes += {static_cast<char>(kind << 3 | 2), static_cast<char>(kUnknownField.size())};
      bytes.append(kUnknownField).append(kUnknownField);  // in the kind, and beside it
    }
    last_ = decode(std::move(bytes)).value();
    return std::get<Kind>(last_.what);
  }

 private:
  Received last_;
};
INSTANTIATE_TEST_SUITE_P(, MessagesTest, testing::Bool(),
                         [](const auto& each) { return each.param ? "WithUnknownFields" : "OfThisRelease"; });

TEST_P(MessagesTest, CarryMessagesOfRaft) {
  for (const std::size_t size : {0u, 127u, 128u, 5u << 20}) {
    const std::string bytes(size, '\xff');
    const cc_bytes view{bytes.data(), bytes.size()};
    const auto message = passed<RaftMessage>(encode(cc_message{.kind = CC_MESSAGE, .bytes = view}));
    EXPECT_TRUE(message.bytes == bytes && !message.snapshot) << size;
    EXPECT_TRUE(passed<RaftMessage>(encode(cc_message{.kind = CC_MESSAGE_SNAPSHOT, .bytes = view})).snapshot);
  }
}

TEST_P(MessagesTest, CarrySnapshotOffers) {
  const SnapshotMessage offer{.reference = {.applied = {.index = 9}, .bytes = 100},
                              .members = {{{.id = 1, .address = "127.0.0.1:7848", .node = 1}}},
                              .members_index = 7};
  const auto got = SnapshotMessage::decode(offer.encode().append(GetParam() ? kUnknownField : "")).value();
  EXPECT_EQ(got.reference.applied.index, 9u);
  EXPECT_EQ(got.members, offer.members);
  EXPECT_EQ(got.members_index, 7u);
}

TEST_P(MessagesTest, CarryRequests) {
  const auto proposal = passed<Request>(encode(Request{.id = ~0ull, .timeout = Log::Timeout(5), .command = "\xff"}));
  EXPECT_EQ(proposal.kind, Request::Kind::propose);
  EXPECT_EQ(proposal.id, ~0ull);
  EXPECT_EQ(proposal.timeout.count(), 5);
  EXPECT_EQ(proposal.command, "\xff");
  for (int number = 0; number <= static_cast<int>(Change::Kind::step_down); ++number) {
    const Change change{.kind = static_cast<Change::Kind>(number), .node = number, .address = "a:1"};
    const auto got = passed<Request>(encode(Request{.kind = Request::Kind::change, .change_to = change}));
    EXPECT_EQ(got.kind, Request::Kind::change);
    EXPECT_EQ(got.change_to.kind, change.kind);
    EXPECT_EQ(got.change_to.node, change.node);
    EXPECT_EQ(got.change_to.address, change.address);
  }
}

TEST_P(MessagesTest, CarryReplies) {
  const auto done = passed<Reply>(encode(Reply{.id = 3, .outcome = "outcome", .index = 4}));
  EXPECT_EQ(done.id, 3u);
  EXPECT_EQ(done.outcome.value(), "outcome");
  EXPECT_EQ(done.index, 4u);
  const Error error = errors::CommandTooLarge{.size = "2 MiB", .limit = "1 MiB"};
  const Error got = passed<Reply>(encode(Reply{.outcome = fail(error, R"({"a":1})")})).outcome.error();
  EXPECT_EQ(got.code, error.code);
  EXPECT_EQ(got.message, error.message);
  EXPECT_EQ(got.reason, error.reason);
  EXPECT_EQ(got.values, error.values);
  EXPECT_EQ(got.details, R"({"a":1})");
}

TEST_P(MessagesTest, CarryReports) {
  using std::chrono::nanoseconds;
  const HashReport hashes{.applied = {.index = 1, .hash = 2}, .confirmed = {.index = 3, .hash = ~0ull}};
  EXPECT_EQ(passed<HashReport>(encode(hashes)), hashes);
  const auto voters = passed<VoterList>(encode(VoterList{.index = 5, .nodes = {1, 2}}));
  EXPECT_EQ(voters.index, 5u);
  EXPECT_THAT(voters.nodes, testing::ElementsAre(NodeId(1), NodeId(2)));
  for (const auto flag : {&ProgressReport::current, &ProgressReport::waits, &ProgressReport::slow,
                          &ProgressReport::stalled, &ProgressReport::left_behind}) {
    ProgressReport progress{.delivered = 1,
                            .sent = Mono(nanoseconds(2)),
                            .sent_after = Mono(nanoseconds(3)),
                            .follows = 4,
                            .committed = 5,
                            .times = {.write = nanoseconds(6), .apply = nanoseconds(7)}};
    progress.*flag = true;
    EXPECT_EQ(passed<ProgressReport>(encode(progress)), progress);
  }
}

TEST_P(MessagesTest, CarryCalls) {
  const auto call = passed<CallRequest>(encode(
      CallRequest{.id = 1, .timeout = Log::Timeout(2), .question = {.to = 3, .bytes = "?", .max_answer_bytes = 4}}));
  EXPECT_EQ(call.id, 1u);
  EXPECT_EQ(call.timeout.count(), 2);
  EXPECT_EQ(call.question.to, 3);
  EXPECT_EQ(call.question.bytes, "?");
  EXPECT_EQ(call.question.max_answer_bytes, 4u);
  for (const auto& answer : std::vector<std::optional<std::string>>{std::nullopt, "", "!"}) {
    const auto response = passed<CallResponse>(encode(CallResponse{.id = 1, .answer = answer}));
    EXPECT_EQ(response.id, 1u);
    EXPECT_EQ(response.answer, answer);
  }
}

TEST(Messages, OfAnUnknownKindAreNotUnderstood) {
  EXPECT_EQ(decode("\xc2\x3e\x02\x08\x01").error().code, Code::corruption);  // kind 1000
  peer::Message later;
  later.mutable_request()->set_kind(static_cast<peer::Request::Kind>(100));
  EXPECT_EQ(decode(later.SerializeAsString()).error().code, Code::corruption);
}

TEST(Messages, WithAnUnknownErrorKeepItsText) {
  peer::Message later;
  peer::Error& error = *later.mutable_reply()->mutable_error();
  error.set_code("of_a_later_release");
  error.set_reason("of_a_later_release");
  error.set_message("the text");
  const Error got = std::get<Reply>(decode(later.SerializeAsString()).value().what).outcome.error();
  EXPECT_EQ(got.code, Code::internal);
  EXPECT_EQ(got.message, "the text");
}

TEST(Messages, MayHaveTheirPayloadAtTheEnd) {
  peer::Message kind, payload;
  kind.mutable_raft();
  payload.set_payload("bytes");
  const Received got = decode(kind.SerializeAsString() + payload.SerializeAsString()).value();
  EXPECT_EQ(std::get<RaftMessage>(got.what).bytes, "bytes");
}

TEST(Messages, ThatAreCutOffAreNotUnderstood) {
  const std::string whole = encode(Request{.id = 1, .command = std::string(200, 'x')});
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_FALSE(decode(whole.substr(0, size))) << size;
}

TEST(Messages, HaveNoTimesThatOverflow) {
  EXPECT_FALSE(decode(encode(ProgressReport{.sent = Mono::max()})));
  EXPECT_FALSE(decode(encode(ProgressReport{.sent_after = Mono::max()})));
  constexpr auto kLongest = Mono::duration::max();
  const Received got = decode(encode(ProgressReport{.times = {.write = kLongest, .apply = kLongest}})).value();
  const WorkTimes times = std::get<ProgressReport>(got.what).times;
  EXPECT_LT(std::max(times.write, times.apply), kLongest / 1000);
}

}  // namespace
}  // namespace cc::consensus
