#include "server/service/history/revisions.h"

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

class Revisions : public testing::Test {
 protected:
  static ConfigAddress key(const std::string& name) { return {"dev", "shop", "default", name}; }

  Revision publish(const std::string& name, const std::string& content) {
    const auto change = node.run(service::publish_config(node.services(), node.admin_context(),
                                                         {.address = key(name), .source = NewContent{content}}));
    EXPECT_TRUE(change);
    return change->revision;
  }
  // Publishes several configs in one commit, like an import.
  Revision publish_together(const std::vector<std::pair<std::string, std::string>>& all) {
    log::Command command;
    for (const auto& [name, content] : all) {
      auto& item = *command.mutable_publish_configs()->add_configs();
      item.mutable_address()->set_environment("dev");
      item.mutable_address()->set_application("shop");
      item.mutable_address()->set_cluster("default");
      item.mutable_address()->set_name(name);
      item.set_format("text");
      item.set_content(content);
    }
    return node.must_propose(std::move(command)).revision();
  }
  Result<PublishResult> roll_back(Revision revision, bool force = false) {
    return node.run(roll_back_revision(node.services(), node.admin_context(),
                                       {.revision = revision, .comment = "", .force = force}));
  }
  std::string content(const std::string& name) {
    const ReleasePtr release = node.view().find(key(name).to_string());
    return !release ? "never there" : release->deleted ? "deleted" : release->content.unchecked_bytes();
  }

  TestNode node;
};

TEST_F(Revisions, AreRolledBackCompletely) {
  publish("changed", "1");
  const Revision imported = publish_together({{"changed", "2"}, {"new", "1"}});
  const auto change = roll_back(imported);
  ASSERT_TRUE(change) << change.error().message;
  EXPECT_EQ(change->published.size(), 2u);
  EXPECT_EQ(content("changed"), "1");
  EXPECT_EQ(content("new"), "deleted");
}

TEST_F(Revisions, RestoreADeletedConfig) {
  publish("gone", "1");
  const auto deleted = node.run(delete_config(node.services(), node.admin_context(), key("gone"), "", std::nullopt));
  ASSERT_TRUE(roll_back(deleted->revision));
  EXPECT_EQ(content("gone"), "1");
}

TEST_F(Revisions, AreNotRolledBackIfAConfigHasChangedSince) {
  const Revision imported = publish_together({{"a", "1"}, {"b", "1"}});
  publish("b", "2");
  const auto refused = roll_back(imported);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::conflict);
  EXPECT_THAT(refused.error(), HasReason("change_published", {{"author", "admin"}, {"version", 2}}));
  EXPECT_EQ(content("a"), "1");

  ASSERT_TRUE(roll_back(imported, true));
  EXPECT_EQ(content("a"), "deleted");
  EXPECT_EQ(content("b"), "deleted");
}

TEST_F(Revisions, AreNotFoundIfTheyChangedNoConfig) {
  EXPECT_EQ(roll_back(1'000'000).error().code, Code::not_found);
}

}  // namespace
}  // namespace cc::service
