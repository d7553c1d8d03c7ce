#include "model/node_id.h"

#include <gmock/gmock.h>

namespace cc {
namespace {

TEST(NodeId, IsANameOrANumber) {
  for (const std::string_view text : {"1", "42", "4294967296", "node-a", "db1.example.org", "Node_7"}) {
    const auto id = NodeId::parse(text, "raft.node_id");
    ASSERT_TRUE(id) << id.error().message;
    EXPECT_EQ(id->text(), text);
  }
  EXPECT_EQ(NodeId::parse("007", "raft.node_id"), 7);
}

TEST(NodeId, RejectsNamesThatAreAmbiguousInAListOrAPath) {
  for (const std::string_view text :
       {"", "0", "4294967297", "a@b", "a,b", "a b", "-a", "a/b", "1a", "node.", "n\xc3\xa9"})
    EXPECT_FALSE(NodeId::parse(text, "raft.node_id")) << text;
  EXPECT_FALSE(NodeId::parse(std::string(64, 'a'), "raft.node_id"));
  EXPECT_THAT(NodeId::parse("a b", "raft.node_id").error().message, testing::HasSubstr("node-a"));
}

TEST(NodeId, SortsNumbersByValueBeforeNames) {
  EXPECT_LT(NodeId(9), NodeId(10));
  EXPECT_LT(NodeId(10), NodeId::from_unchecked("a"));
  EXPECT_LT(NodeId::from_unchecked("a"), NodeId::from_unchecked("b"));
}

TEST(NodeId, RemainsANumberInJson) {
  EXPECT_EQ(to_json(NodeId(7)), boost::json::value(7));
  EXPECT_EQ(to_json(NodeId()), boost::json::value(0));
  EXPECT_EQ(to_json(NodeId::from_unchecked("node-a")), boost::json::value("node-a"));
}

}  // namespace
}  // namespace cc
