#include <string>
#include <vector>

#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::SizeIs;

class History : public StateTest {};

TEST_F(History, ReturnsReleasesLatestFirstWithDeletionsAndRollbacks) {
  const std::string name = "dev/shop/default/a.txt";
  done(commands.publish(name, "1", "text"));
  done(commands.publish(name, "2", "text"));
  auto removal = commands.remove(name);
  removal.mutable_delete_config()->set_comment("away");
  done(removal);
  done(commands.roll_back(name, 1));
  done(commands.publish("dev/shop/default/b.txt", "other", "text"));

  const auto items = queries.history(key(name), {}).value().items;
  ASSERT_THAT(items, SizeIs(4));
  EXPECT_EQ(items[0].version, 3);
  EXPECT_EQ(items[0].rolled_back_from, 1);
  EXPECT_FALSE(items[0].deleted);
  EXPECT_TRUE(items[1].deleted);
  EXPECT_EQ(items[1].version, 2);
  EXPECT_EQ(items[1].comment, "away");
  EXPECT_EQ(items[2].version, 2);
  EXPECT_FALSE(items[2].rolled_back_from);
  EXPECT_EQ(items[3].version, 1);
  EXPECT_EQ(items[3].key_text, name);
}

TEST_F(History, ReturnsPagesAndNotFoundForUnknownConfigs) {
  const std::string name = "dev/shop/default/a.txt";
  for (int i = 1; i <= 12; ++i)
    apply(commands.publish(name, std::to_string(i), "text"));
  commit();
  std::vector<Version> versions;
  PageRequest page{.limit = 5};
  do {
    const auto got = queries.history(key(name), page).value();
    for (const auto& item : got.items)
      versions.push_back(item.version);
    page.cursor = got.next;
  } while (!page.cursor.empty());
  EXPECT_THAT(versions, ElementsAre(12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1));
  EXPECT_EQ(queries.history(key("dev/shop/default/none"), {}).error().code, Code::not_found);
}

TEST_F(History, ReturnsAnyReleaseWithItsContent) {
  const std::string name = "dev/shop/default/a.txt";
  done(commands.publish(name, "1", "text"));
  done(commands.publish(name, "2", "text"));
  done(commands.remove(name));
  const auto release = queries.release(key(name), 1).value();
  EXPECT_EQ(release->content, "1");
  EXPECT_EQ(release->key_text, name);
  EXPECT_EQ(queries.release(key(name), 2).value()->content, "2");
  EXPECT_FALSE(queries.release(key(name), 2).value()->deleted);
  EXPECT_EQ(queries.release(key(name), 3).error().code, Code::not_found);
  EXPECT_EQ(queries.release(key("dev/shop/default/none"), 1).error().code, Code::not_found);
}

class BoundedHistory : public StateTest {
 protected:
  BoundedHistory()
      : StateTest(
            {.keep_versions = 3, .keep_audited_changes = 5, .keep_audited_attempts = 3, .keep_audited_anonymous = 4}) {}

  log::Command attempts(int count, const std::string& actor = "li") {
    auto command = commands.make();
    for (int i = 1; i <= count; ++i) {
      auto& one = *command.mutable_record_audit()->add_records();
      one.set_actor(actor);
      one.set_action("config.publish");
      one.set_target(std::to_string(i));
      one.set_outcome("permission_denied");
    }
    return command;
  }
};

TEST_F(BoundedHistory, KeepsTheLatestVersionsOfEachConfig) {
  const std::string name = "dev/shop/default/a.txt";
  done(commands.publish("dev/shop/default/b.txt", "other", "text"));
  for (int i = 1; i <= 5; ++i)
    done(commands.publish(name, std::to_string(i), "text"));
  done(commands.remove(name));
  EXPECT_EQ(done(commands.publish(name, "6", "text")).published(0).version(), 6);

  std::vector<Version> versions;
  for (const auto& item : queries.history(key(name), {}).value().items)
    versions.push_back(item.version);
  EXPECT_THAT(versions, ElementsAre(6, 5, 5, 4));  // one of them is the deletion
  EXPECT_EQ(queries.release(key(name), 3).error().code, Code::not_found);
  EXPECT_THAT(run(commands.roll_back(name, 3)), IsRefused(Code::not_found));
  EXPECT_EQ(queries.release(key(name), 4).value()->content, "4");
  EXPECT_THAT(queries.history(key("dev/shop/default/b.txt"), {}).value().items, SizeIs(1));
  reopen();
  EXPECT_EQ(done(commands.publish(name, "7", "text")).published(0).version(), 7);
}

TEST_F(BoundedHistory, KeepsTheLatestAuditRecords) {
  for (int i = 1; i <= 9; ++i)
    done(commands.publish("dev/shop/default/a.txt", std::to_string(i), "text"));
  EXPECT_THAT(audit(), SizeIs(5));
  EXPECT_EQ(audit()[0].revision, revision());
  EXPECT_EQ(queries.counts().value().audit_records, 5);
  reopen();
  done(commands.remove("dev/shop/default/a.txt"));
  EXPECT_THAT(audit(), SizeIs(5));
  EXPECT_EQ(audit()[0].action, "config.delete");
}

TEST_F(BoundedHistory, KeepsChangesDespiteManyAttempts) {
  const auto published = done(commands.publish("dev/shop/default/a.txt", "1", "text"));
  for (int i = 0; i < 4; ++i)
    done(attempts(5));
  run(commands.remove("dev/shop/default/none.txt"));  // applying has refused it
  EXPECT_EQ(audit({.outcome = "done"}).at(0).revision, published.revision());
  std::vector<std::string> kept;
  for (const AuditRecord& record : audit())
    if (record.outcome != "done") kept.push_back(record.target);
  EXPECT_THAT(kept, ElementsAre("dev/shop/default/none.txt", "5", "4"));
  EXPECT_EQ(queries.counts().value().audit_records, audit().size());
  reopen();
  done(attempts(1));
  EXPECT_EQ(audit().at(0).target, "1");
  EXPECT_EQ(queries.counts().value().audit_records, audit().size());
}

TEST_F(BoundedHistory, KeepsRevealsAndTheAttemptsOfOthersDespiteManyOfOneCaller) {
  const auto reveals = [&](int count, const std::string& actor) {
    auto command = attempts(count, actor);
    for (auto& one : *command.mutable_record_audit()->mutable_records()) {
      one.set_action("config.reveal");
      one.set_outcome("done");
    }
    return command;
  };
  const auto kept = [&](const AuditFilter& filter) {
    std::vector<std::string> found;
    for (const AuditRecord& record : audit(filter))
      found.push_back(record.actor + " " + record.target);
    return found;
  };
  done(reveals(1, "li"));
  done(reveals(1, "wang"));
  done(attempts(1, "wang"));
  done(attempts(20, "li"));
  EXPECT_THAT(kept({.action = "config.reveal"}), ElementsAre("wang 1", "li 1"));
  reopen();
  done(attempts(9, "li"));
  done(reveals(9, "li"));
  EXPECT_THAT(kept({.outcome = "permission_denied"}), ElementsAre("li 9", "li 8", "wang 1"));
  EXPECT_THAT(kept({.action = "config.reveal"}), ElementsAre("li 9", "li 8", "wang 1"));
  EXPECT_EQ(queries.counts().value().audit_records, audit().size());
}

TEST_F(BoundedHistory, KeepsAttemptsDespiteManyChanges) {
  done(attempts(3));
  for (int i = 1; i <= 9; ++i)
    done(commands.publish("dev/shop/default/a.txt", std::to_string(i), "text"));
  EXPECT_THAT(audit({.outcome = "permission_denied"}), SizeIs(3));
}

TEST_F(BoundedHistory, KeepsAttemptsOfUsersDespiteManyOfUnknownCallers) {
  done(attempts(3));
  done(attempts(100, "anonymous"));
  std::vector<std::string> kept;
  for (const AuditRecord& record : audit())
    if (record.outcome != "done") kept.push_back(record.actor + " " + record.target);
  EXPECT_THAT(kept,
              ElementsAre("anonymous 100", "anonymous 99", "anonymous 98", "anonymous 97", "li 3", "li 2", "li 1"));
  EXPECT_EQ(queries.counts().value().audit_records, audit().size());
  reopen();
  done(attempts(1, "anonymous"));
  EXPECT_EQ(audit().at(0).target, "1");
  EXPECT_THAT(audit({.actor = "anonymous"}), SizeIs(4));
}

}  // namespace
}  // namespace cc::state
