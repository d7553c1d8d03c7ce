#include "store/consensus/transport/framing.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "store/consensus/wire.h"

namespace cc::consensus {
namespace {

using ::testing::HasSubstr;

TEST(Records, AreParsedFromAStreamSplitAtAnyByte) {
  std::vector<std::string> sent;
  std::string stream;
  for (const std::size_t size : {0u, 1u, 7u, 5000u, 0u, 300u}) {
    sent.push_back(random_bytes(size));
    append_record(RecordType::message, sent.back(), stream);
  }
  for (const std::size_t step : {1u, 3u, 5u, 4096u, 100'000u}) {
    RecordReader reader;
    std::vector<std::string> decoded;
    for (std::size_t at = 0; at < stream.size(); at += step) {
      reader.input_buffer() += stream.substr(at, step);
      for (;;) {
        auto record = reader.next();
        ASSERT_TRUE(record);
        if (!*record) break;
        EXPECT_EQ((*record)->type, RecordType::message);
        decoded.push_back((*record)->content);
      }
    }
    EXPECT_EQ(decoded, sent) << step;
  }
}

TEST(Records, AreRejectedEarlyIfInvalidOrTooLong) {
  const auto rejected = [](std::string_view stream) {
    RecordReader reader;
    reader.input_buffer() = stream;
    const auto record = reader.next();
    return !record && record.error().code == Code::corruption;
  };
  EXPECT_TRUE(rejected(std::string(5, '\0')));
  EXPECT_TRUE(rejected("\x09\x01\x01\x01\x01"));
  for (const auto& [type, limit] :
       std::vector<std::pair<RecordType, std::size_t>>{{RecordType::message, kMaxMessageBytes},
                                                       {RecordType::file_chunk, kMaxFileChunkBytes},
                                                       {RecordType::file_request, kMaxControlRecordBytes}}) {
    std::string fits, too_long;
    append_record_header(type, limit, fits);
    append_record_header(type, limit + 1, too_long);
    EXPECT_FALSE(rejected(fits));
    EXPECT_TRUE(rejected(too_long));
  }
}

TEST(Hello, RoundTripsAllNodeInformation) {
  const Hello sent_hello{.node_info = {.node_id = NodeId::from_unchecked("node-a"),
                                       .member_id = ~0ull,
                                       .restore_id = 3,
                                       .address = "[::1]:7848",
                                       .site = "east",
                                       .cluster_id = "g\"\n",
                                       .bootstrapped = true,
                                       .initial_members_text = "1,2",
                                       .initial_member_ids = {4, 0},
                                       .command_versions = {.max_supported = 7, .active = 5},
                                       .encryption_public_key = "s",
                                       .needs_snapshot = true,
                                       .first_log_index = 17,
                                       .join_as = MemberType::observer,
                                       .restoring = true,
                                       .quorum_loss_survivor =
                                           QuorumLossSurvivor{.is_voter = true, .last_entry = {.term = 8, .index = 9}}},
                         .incarnation_id = "abc",
                         .receiver_is_configured_peer = true,
                         .rejection = Error{Code::conflict, "node 2 is taken"},
                         .target_node = 2,
                         .peer_ips = {{3, "10.0.0.3"}}};
  const auto decoded = decode_hello(encode(sent_hello));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->node_info.node_id, sent_hello.node_info.node_id);
  EXPECT_EQ(decoded->node_info.member_id, sent_hello.node_info.member_id);
  EXPECT_EQ(decoded->node_info.address, sent_hello.node_info.address);
  EXPECT_EQ(decoded->node_info.cluster_id, sent_hello.node_info.cluster_id);
  EXPECT_TRUE(decoded->node_info.bootstrapped);
  EXPECT_EQ(decoded->node_info.command_versions, (StateMachine::CommandVersions{.max_supported = 7, .active = 5}));
  EXPECT_TRUE(decoded->node_info.needs_snapshot);
  EXPECT_EQ(decoded->node_info.first_log_index, 17u);
  EXPECT_EQ(decoded->node_info.restore_id, 3u);
  EXPECT_EQ(decoded->node_info.site, "east");
  EXPECT_EQ(decoded->node_info.initial_members_text, "1,2");
  EXPECT_EQ(decoded->node_info.initial_member_ids, sent_hello.node_info.initial_member_ids);
  EXPECT_EQ(decoded->node_info.encryption_public_key, "s");
  EXPECT_EQ(decoded->node_info.join_as, MemberType::observer);
  EXPECT_TRUE(decoded->node_info.restoring);
  EXPECT_EQ(decoded->node_info.quorum_loss_survivor, sent_hello.node_info.quorum_loss_survivor);
  EXPECT_EQ(decoded->target_node, 2);
  EXPECT_EQ(decoded->peer_ips, sent_hello.peer_ips);
  EXPECT_EQ(decoded->incarnation_id, "abc");
  EXPECT_TRUE(decoded->receiver_is_configured_peer);
  ASSERT_TRUE(decoded->rejection);
  EXPECT_EQ(decoded->rejection->code, Code::conflict);
  EXPECT_EQ(decoded->rejection->message, "node 2 is taken");
}

TEST(Hello, IgnoresFieldsAndValuesOfALaterRelease) {
  const std::string unknown = "\xc0\x3e\x01";  // field 1000
  peer::Hello later;
  later.set_node("2");
  later.set_join_as(static_cast<peer::Hello::JoinAs>(9));
  const auto decoded = decode_hello(later.SerializeAsString() + unknown);
  ASSERT_TRUE(decoded);
  EXPECT_EQ(encode(*decoded), encode(Hello{.node_info = {.node_id = 2}}));
  EXPECT_EQ(decode_error(encode(Error{Code::conflict, "taken"}) + unknown).value().message, "taken");
}

TEST(Hello, RejectsInvalidContents) {
  EXPECT_FALSE(decode_hello(""));
  EXPECT_FALSE(decode_hello(R"({"node":"1"})"));
  EXPECT_FALSE(decode_hello(encode(Hello{.node_info = {.address = "without a node"}})));
  EXPECT_FALSE(decode_hello(encode(Hello{.node_info = {.node_id = 1, .address = std::string("a\0b", 3)}})));
  EXPECT_FALSE(decode_hello(encode(Hello{.node_info = {.node_id = 1, .site = "a b"}})));
  EXPECT_FALSE(decode_error(""));
}

TEST(Rejection, CannotInjectLogLines) {
  const Error forged{Code::conflict, "a\nb\x1b[2J" + std::string(5000, 'x')};
  const auto decoded = decode_error(to_proto(forged).SerializeAsString());
  ASSERT_TRUE(decoded);
  EXPECT_THAT(decoded->message, HasSubstr("a\\x0Ab\\x1B[2J"));
  EXPECT_LT(decoded->message.size(), 1100u);
}

}  // namespace
}  // namespace cc::consensus
