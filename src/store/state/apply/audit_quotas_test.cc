#include "store/state/apply/audit_quotas.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class FullAuditLog : public StateTest {
 protected:
  FullAuditLog() : StateTest({.max_change_audit_records = 10, .max_non_change_audit_records = 4}) {}

  // Each with another access key of the owner.
  void publish_as(const std::string& owner, const std::string& address, int times) {
    for (int i = 0; i < times; ++i) {
      log::Command command = commands.publish(address, std::to_string(++created), "text");
      command.set_actor("key:" + std::to_string(created));
      command.set_quota_owner(owner);
      run_ok(command);
    }
  }
  log::Command sent_records(int count, const std::string& actor, const char* action, const char* outcome) {
    log::Command command = commands.make_command();
    for (int i = 1; i <= count; ++i) {
      auto& item = *command.mutable_record_audit()->add_records();
      item.set_actor(actor);
      item.set_action(action);
      item.set_target(std::to_string(i));
      item.set_outcome(outcome);
      item.set_number(static_cast<std::uint64_t>(i));
    }
    return command;
  }
  void set_archived_id(std::uint64_t id) {
    log::Command command = commands.make_command();
    command.mutable_purge_history()->set_archive_enabled(true);
    command.mutable_purge_history()->set_archived_audit(id);
    run_ok(command);
  }
  std::vector<std::string> targets(const AuditFilter& filter) {
    std::vector<std::string> found;
    for (const AuditRecord& record : audit_records(filter))
      found.push_back(record.target);
    return found;
  }

  int created = 0;
};

TEST(AuditShare, IsLastingForAccessRulesEmergenciesAndSecrets) {
  using enum AuditAction;
  EXPECT_EQ(select_change_audit_bucket("li", config_publish, "dev/shop/default/a", "", "{}"), "changes of li in dev");
  for (const AuditAction action : {grant_add, key_create, environment_update, schema_delete, change_approve})
    EXPECT_EQ(select_change_audit_bucket("li", action, "dev", "", "{}"), kQuotaExemptAuditBucket) << to_string(action);
  EXPECT_EQ(select_change_audit_bucket("li", config_publish, "dev/a", "", R"({"emergency":true})"),
            kQuotaExemptAuditBucket);
  EXPECT_EQ(select_change_audit_bucket("li", config_publish, "dev/a", "", R"({"secret":true})"),
            kQuotaExemptAuditBucket);
  EXPECT_EQ(select_change_audit_bucket("li", config_delete, "dev/a", R"({"secret":true})", ""),
            kQuotaExemptAuditBucket);
}

TEST_F(FullAuditLog, KeepsChangesOfEncryptedValues) {
  const std::string address = "dev/shop/default/a.txt";
  run_ok(commands.publish(address, "first", "text"));  // creates the application
  EXPECT_EQ(run_ok(commands.publish(address, "SEALED(x)", "text")).retained_audit_records(), 0u);
  EXPECT_EQ(run_ok(commands.publish(address, "SEALED(" + std::string(80, 'x') + ")", "text")).retained_audit_records(),
            1u);
}

TEST_F(FullAuditLog, LosesOnlyOrdinaryChangesOfTheOwnerWhoFillsItInThatEnvironment) {
  log::Command prod = commands.make_command();
  prod.mutable_put_environment()->set_name("live");
  run_ok(prod);
  EXPECT_EQ(run_ok(commands.put_user("li")).retained_audit_records(), 1u);
  publish_as("wang", "dev/shop/default/wang.txt", 1);
  publish_as("li", "live/shop/default/li.txt", 1);
  publish_as("li", "dev/shop/default/flood.txt", 15);
  reopen();
  publish_as("li", "dev/shop/default/flood.txt", 15);

  EXPECT_THAT(targets({.action = "user.create"}), testing::Contains("li"));
  EXPECT_THAT(audit_records({.target = "dev/shop/default/wang.txt"}), testing::SizeIs(1));
  EXPECT_THAT(audit_records({.target = "live/shop/default/li.txt"}), testing::SizeIs(1));
  EXPECT_THAT(audit_records({.target = "dev/shop/default/flood.txt"}), testing::SizeIs(testing::Le(8u)));
  EXPECT_THAT(targets({.action = "audit.remove"}), testing::Each("changes of li in dev"));
  EXPECT_EQ(queries.count_rows().value().audit_records, audit_records().size());
}

TEST_F(FullAuditLog, HasARecordOfEachRemoval) {
  run_ok(sent_records(5, "li", "config.publish", "permission_denied"));
  const auto records = audit_records();
  EXPECT_EQ(records.at(0).action, "audit.remove");
  EXPECT_EQ(records.at(0).target, "attempts of li");
  EXPECT_EQ(records.at(0).after_json,
            fmt::format(R"({{"records":1,"first_id":{0},"last_id":{0}}})", records.at(0).id - 5));
  EXPECT_THAT(targets({.actor = "li"}), testing::ElementsAre("5", "4", "3", "2"));
}

TEST_F(FullAuditLog, KeepsAllRevealsAndLoginsAndTheRefusalsOfOthers) {
  run_ok(sent_records(20, "li", "config.reveal", "done"));
  run_ok(sent_records(20, "li", "login", "done"));
  run_ok(sent_records(1, "wang", "config.publish", "permission_denied"));
  run_ok(sent_records(30, "li", "config.publish", "permission_denied"));
  run_ok(sent_records(30, "anonymous", "authenticate", "unauthenticated"));
  EXPECT_THAT(audit_records({.actor = "li", .outcome = "done"}), testing::SizeIs(40));
  EXPECT_THAT(audit_records({.actor = "wang", .outcome = "permission_denied"}), testing::SizeIs(1));
  EXPECT_EQ(audit_records({.outcome = "permission_denied"}).size() + audit_records({.actor = "anonymous"}).size(), 4u);
}

TEST_F(FullAuditLog, KeepsWhatTheArchiveLacks) {
  set_archived_id(0);
  run_ok(sent_records(8, "li", "config.publish", "permission_denied"));
  EXPECT_THAT(audit_records({.actor = "li"}), testing::SizeIs(8));
  set_archived_id(audit_records().at(6).id);
  run_ok(sent_records(1, "wang", "login", "done"));
  EXPECT_THAT(targets({.actor = "li"}), testing::ElementsAre("8", "7", "6", "5", "4", "3"));
}

TEST_F(FullAuditLog, CountsWhatWasDeletedByAge) {
  run_ok(sent_records(4, "li", "config.publish", "permission_denied"));
  log::Command purge = commands.make_command();
  purge.mutable_purge_history()->set_max_audit_id(audit_records().at(1).id);
  run_ok(purge);
  run_ok(sent_records(3, "li", "config.publish", "permission_denied"));
  EXPECT_THAT(audit_records({.action = "audit.remove"}), testing::IsEmpty());
  EXPECT_EQ(queries.count_rows().value().audit_records, audit_records().size());
}

TEST_F(FullAuditLog, StoresEachRecordOfAJournalOnceWithItsNode) {
  const auto send = [&](const char* node, const char* journal, int count) {
    log::Command command = sent_records(count, "li", "config.reveal", "done");
    command.set_proposer(node);
    command.mutable_record_audit()->set_journal(journal);
    run_ok(command);
  };
  send("a", "first", 2);
  send("b", "first", 1);
  reopen();
  send("a", "first", 3);
  send("a", "second", 1);
  std::vector<std::string> found;
  for (const AuditRecord& record : audit_records({.actor = "li"}))
    found.push_back(record.node + record.target);
  EXPECT_THAT(found, testing::ElementsAre("a1", "a3", "b1", "a2", "a1"));
}

}  // namespace
}  // namespace cc::state
