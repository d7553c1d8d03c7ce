#include "store/state/apply/audit_shares.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class FullAuditLog : public StateTest {
 protected:
  FullAuditLog() : StateTest({.keep_audited_changes = 10, .keep_audited_attempts = 4}) {}

  // Each with another access key of the owner.
  void publish_as(const std::string& owner, const std::string& key, int times) {
    for (int i = 0; i < times; ++i) {
      log::Command command = commands.publish(key, std::to_string(++made), "text");
      command.set_actor("key:" + std::to_string(made));
      command.set_owner(owner);
      done(command);
    }
  }
  log::Command sent_records(int count, const std::string& actor, const char* action, const char* outcome) {
    log::Command command = commands.make();
    for (int i = 1; i <= count; ++i) {
      auto& one = *command.mutable_record_audit()->add_records();
      one.set_actor(actor);
      one.set_action(action);
      one.set_target(std::to_string(i));
      one.set_outcome(outcome);
      one.set_number(static_cast<std::uint64_t>(i));
    }
    return command;
  }
  void tell_archive_has(std::uint64_t id) {
    log::Command command = commands.make();
    command.mutable_forget_history()->set_archive_used(true);
    command.mutable_forget_history()->set_archived_audit(id);
    done(command);
  }
  std::vector<std::string> targets(const AuditFilter& filter) {
    std::vector<std::string> found;
    for (const AuditRecord& record : audit(filter))
      found.push_back(record.target);
    return found;
  }

  int made = 0;
};

TEST(AuditShare, IsLastingForAccessRulesEmergenciesAndSecrets) {
  using enum AuditAction;
  EXPECT_EQ(share_of_change("li", config_publish, "dev/shop/default/a", "", "{}"), "changes of li in dev");
  for (const AuditAction action : {grant_add, key_create, environment_update, schema_delete, change_request_approve})
    EXPECT_EQ(share_of_change("li", action, "dev", "", "{}"), kLastingShare) << to_string(action);
  EXPECT_EQ(share_of_change("li", config_publish, "dev/a", "", R"({"emergency":true})"), kLastingShare);
  EXPECT_EQ(share_of_change("li", config_publish, "dev/a", "", R"({"secret":true})"), kLastingShare);
  EXPECT_EQ(share_of_change("li", config_delete, "dev/a", R"({"secret":true})", ""), kLastingShare);
}

TEST_F(FullAuditLog, KeepsChangesOfEncryptedValues) {
  const std::string key = "dev/shop/default/a.txt";
  done(commands.publish(key, "first", "text"));  // creates the application
  EXPECT_EQ(done(commands.publish(key, "SEALED(x)", "text")).lasting_records(), 0u);
  EXPECT_EQ(done(commands.publish(key, "SEALED(" + std::string(80, 'x') + ")", "text")).lasting_records(), 1u);
}

TEST_F(FullAuditLog, LosesOnlyOrdinaryChangesOfTheOwnerWhoFillsItInThatEnvironment) {
  log::Command prod = commands.make();
  prod.mutable_put_environment()->set_name("live");
  done(prod);
  EXPECT_EQ(done(commands.put_user("li")).lasting_records(), 1u);
  publish_as("wang", "dev/shop/default/wang.txt", 1);
  publish_as("li", "live/shop/default/li.txt", 1);
  publish_as("li", "dev/shop/default/flood.txt", 15);
  reopen();
  publish_as("li", "dev/shop/default/flood.txt", 15);

  EXPECT_THAT(targets({.action = "user.create"}), testing::Contains("li"));
  EXPECT_THAT(audit({.target = "dev/shop/default/wang.txt"}), testing::SizeIs(1));
  EXPECT_THAT(audit({.target = "live/shop/default/li.txt"}), testing::SizeIs(1));
  EXPECT_THAT(audit({.target = "dev/shop/default/flood.txt"}), testing::SizeIs(testing::Le(8u)));
  EXPECT_THAT(targets({.action = "audit.remove"}), testing::Each("changes of li in dev"));
  EXPECT_EQ(queries.counts().value().audit_records, audit().size());
}

TEST_F(FullAuditLog, HasARecordOfEachRemoval) {
  done(sent_records(5, "li", "config.publish", "permission_denied"));
  const auto records = audit();
  EXPECT_EQ(records.at(0).action, "audit.remove");
  EXPECT_EQ(records.at(0).target, "attempts of li");
  EXPECT_EQ(records.at(0).after, fmt::format(R"({{"records":1,"first_id":{0},"last_id":{0}}})", records.at(0).id - 5));
  EXPECT_THAT(targets({.actor = "li"}), testing::ElementsAre("5", "4", "3", "2"));
}

TEST_F(FullAuditLog, KeepsAllRevealsAndLoginsAndTheRefusalsOfOthers) {
  done(sent_records(20, "li", "config.reveal", "done"));
  done(sent_records(20, "li", "login", "done"));
  done(sent_records(1, "wang", "config.publish", "permission_denied"));
  done(sent_records(30, "li", "config.publish", "permission_denied"));
  done(sent_records(30, "anonymous", "authenticate", "unauthenticated"));
  EXPECT_THAT(audit({.actor = "li", .outcome = "done"}), testing::SizeIs(40));
  EXPECT_THAT(audit({.actor = "wang", .outcome = "permission_denied"}), testing::SizeIs(1));
  EXPECT_EQ(audit({.outcome = "permission_denied"}).size() + audit({.actor = "anonymous"}).size(), 4u);
}

TEST_F(FullAuditLog, KeepsWhatTheArchiveLacks) {
  tell_archive_has(0);
  done(sent_records(8, "li", "config.publish", "permission_denied"));
  EXPECT_THAT(audit({.actor = "li"}), testing::SizeIs(8));
  tell_archive_has(audit().at(6).id);
  done(sent_records(1, "wang", "login", "done"));
  EXPECT_THAT(targets({.actor = "li"}), testing::ElementsAre("8", "7", "6", "5", "4", "3"));
}

TEST_F(FullAuditLog, CountsWhatWasDeletedByAge) {
  done(sent_records(4, "li", "config.publish", "permission_denied"));
  log::Command forget = commands.make();
  forget.mutable_forget_history()->set_audit_until(audit().at(1).id);
  done(forget);
  done(sent_records(3, "li", "config.publish", "permission_denied"));
  EXPECT_THAT(audit({.action = "audit.remove"}), testing::IsEmpty());
  EXPECT_EQ(queries.counts().value().audit_records, audit().size());
}

TEST_F(FullAuditLog, StoresEachRecordOfAJournalOnceWithItsNode) {
  const auto send = [&](const char* node, const char* journal, int count) {
    log::Command command = sent_records(count, "li", "config.reveal", "done");
    command.set_node(node);
    command.mutable_record_audit()->set_journal(journal);
    done(command);
  };
  send("a", "first", 2);
  send("b", "first", 1);
  reopen();
  send("a", "first", 3);
  send("a", "second", 1);
  std::vector<std::string> found;
  for (const AuditRecord& record : audit({.actor = "li"}))
    found.push_back(record.node + record.target);
  EXPECT_THAT(found, testing::ElementsAre("a1", "a3", "b1", "a2", "a1"));
}

}  // namespace
}  // namespace cc::state
