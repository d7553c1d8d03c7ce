#include "store/consensus/transport/framing.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "store/consensus/wire.h"

namespace cc::consensus {
namespace {

using ::testing::HasSubstr;

TEST(Records, AreParsedFromAStreamSplitAtAnyByte) {
  std::vector<std::string> said;
  std::string stream;
  for (const std::size_t size : {0u, 1u, 7u, 5000u, 0u, 300u}) {
    said.push_back(random_bytes(size));
    append_record(RecordType::message, said.back(), stream);
  }
  for (const std::size_t step : {1u, 3u, 5u, 4096u, 100'000u}) {
    RecordReader reader;
    std::vector<std::string> heard;
    for (std::size_t at = 0; at < stream.size(); at += step) {
      reader.input() += stream.substr(at, step);
      for (;;) {
        auto record = reader.next();
        ASSERT_TRUE(record);
        if (!*record) break;
        EXPECT_EQ((*record)->type, RecordType::message);
        heard.push_back((*record)->content);
      }
    }
    EXPECT_EQ(heard, said) << step;
  }
}

TEST(Records, AreRejectedEarlyIfInvalidOrTooLong) {
  const auto refused = [](std::string_view stream) {
    RecordReader reader;
    reader.input() = stream;
    const auto record = reader.next();
    return !record && record.error().code == Code::corruption;
  };
  EXPECT_TRUE(refused(std::string(5, '\0')));
  EXPECT_TRUE(refused("\x09\x01\x01\x01\x01"));
  for (const auto& [type, limit] :
       std::vector<std::pair<RecordType, std::size_t>>{{RecordType::message, kLargestMessage},
                                                       {RecordType::chunk, kLargestChunk},
                                                       {RecordType::name, kLargestControl}}) {
    std::string fits, too_long;
    append_record_header(type, limit, fits);
    append_record_header(type, limit + 1, too_long);
    EXPECT_FALSE(refused(fits));
    EXPECT_TRUE(refused(too_long));
  }
}

TEST(Hello, RoundTripsAllNodeInformation) {
  const Hello said{.info = {.node = NodeId::of("node-a"),
                            .member = ~0ull,
                            .restored = 3,
                            .address = "[::1]:7848",
                            .site = "east",
                            .group = "g\"\n",
                            .formed = true,
                            .founders = "1,2",
                            .founder_ids = {4, 0},
                            .versions = {.known = 7, .used = 5},
                            .settings_id = "s",
                            .lacks_state = true,
                            .first_entry = 17,
                            .join_as = Membership::observer,
                            .restores = true,
                            .survivor = Survivor{.votes = true, .end = {.term = 8, .index = 9}}},
                   .instance = "abc",
                   .wanted = true,
                   .refusal = Error{Code::conflict, "node 2 is taken"},
                   .to = 2,
                   .addresses = {{3, "10.0.0.3"}}};
  const auto heard = decode_hello(encode(said));
  ASSERT_TRUE(heard);
  EXPECT_EQ(heard->info.node, said.info.node);
  EXPECT_EQ(heard->info.member, said.info.member);
  EXPECT_EQ(heard->info.address, said.info.address);
  EXPECT_EQ(heard->info.group, said.info.group);
  EXPECT_TRUE(heard->info.formed);
  EXPECT_EQ(heard->info.versions, (StateMachine::Versions{.known = 7, .used = 5}));
  EXPECT_TRUE(heard->info.lacks_state);
  EXPECT_EQ(heard->info.first_entry, 17u);
  EXPECT_EQ(heard->info.restored, 3u);
  EXPECT_EQ(heard->info.site, "east");
  EXPECT_EQ(heard->info.founders, "1,2");
  EXPECT_EQ(heard->info.founder_ids, said.info.founder_ids);
  EXPECT_EQ(heard->info.settings_id, "s");
  EXPECT_EQ(heard->info.join_as, Membership::observer);
  EXPECT_TRUE(heard->info.restores);
  EXPECT_EQ(heard->info.survivor, said.info.survivor);
  EXPECT_EQ(heard->to, 2);
  EXPECT_EQ(heard->addresses, said.addresses);
  EXPECT_EQ(heard->instance, "abc");
  EXPECT_TRUE(heard->wanted);
  ASSERT_TRUE(heard->refusal);
  EXPECT_EQ(heard->refusal->code, Code::conflict);
  EXPECT_EQ(heard->refusal->message, "node 2 is taken");
}

TEST(Hello, IgnoresFieldsAndValuesOfALaterRelease) {
  const std::string unknown = "\xc0\x3e\x01";  // field 1000
  peer::Hello later;
  later.set_node("2");
  later.set_join_as(static_cast<peer::Hello::JoinAs>(9));
  const auto heard = decode_hello(later.SerializeAsString() + unknown);
  ASSERT_TRUE(heard);
  EXPECT_EQ(encode(*heard), encode(Hello{.info = {.node = 2}}));
  EXPECT_EQ(decode_error(encode(Error{Code::conflict, "taken"}) + unknown).value().message, "taken");
}

TEST(Hello, RejectsInvalidContents) {
  EXPECT_FALSE(decode_hello(""));
  EXPECT_FALSE(decode_hello(R"({"node":"1"})"));
  EXPECT_FALSE(decode_hello(encode(Hello{.info = {.address = "without a node"}})));
  EXPECT_FALSE(decode_hello(encode(Hello{.info = {.node = 1, .address = std::string("a\0b", 3)}})));
  EXPECT_FALSE(decode_hello(encode(Hello{.info = {.node = 1, .site = "a b"}})));
  EXPECT_FALSE(decode_error(""));
}

TEST(Rejection, CannotInjectLogLines) {
  const Error forged{Code::conflict, "a\nb\x1b[2J" + std::string(5000, 'x')};
  const auto heard = decode_error(to_wire(forged).SerializeAsString());
  ASSERT_TRUE(heard);
  EXPECT_THAT(heard->message, HasSubstr("a\\x0Ab\\x1B[2J"));
  EXPECT_LT(heard->message.size(), 1100u);
}

}  // namespace
}  // namespace cc::consensus
