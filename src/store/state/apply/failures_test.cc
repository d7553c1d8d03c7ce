// Tests that a bug in a handler fails only its command, and that a local failure never becomes an outcome.
#include <system_error>

#include <array>
#include <set>

#include <fmt/format.h>
#include <google/protobuf/text_format.h>
#include <sqlite3.h>

#include "base/test_errors.h"
#include "model/changes/overlay.h"
#include "model/encrypted_content.h"
#include "store/state/errors.h"
#include "store/state/next_release_fixture.h"
#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

bool has_failed(const log::Outcome& outcome) {
  return outcome.code() != 0 && outcome_to_error(outcome).is<errors::CommandFailed>();
}

log::Command failing_at_write(log::Command command, int write) {
  command.set_idempotency_key(fmt::format("{}-{}", command.request_id(), write));
  command.set_request_id(fmt::format("fail-write-{}", write));
  return command;
}

// Three nodes that apply the same log. The first commits after each command, and the others when commit_all() is
// called.
class ThreeStates : public testing::Test {
 protected:
  ThreeStates() {
    for (std::size_t i = 0; i < states_.size(); ++i)
      states_[i] = State::open(file(i), {.before_write = fail_requested_write}).value();
  }

  // Applies a command in protobuf's text format, first with a failure at each of its writes, and then without.
  // "$CONFIG" stands for the address of a config, "$REVISION" for the current revision, and "$CHANGE" for the latest
  // change.
  void survive(std::string text) {
    SCOPED_TRACE(text);
    const auto replace = [&](std::string_view name, const std::string& value) {
      for (auto offset = text.find(name); offset != std::string::npos; offset = text.find(name))
        text.replace(offset, name.size(), value);
    };
    replace("$CONFIG", R"(address { environment: "prod" application: "shop" cluster: "default" name: "a.yaml" })");
    replace("$REVISION", std::to_string(revision()));
    replace("$CHANGE",
            std::to_string(Database(file(0), Database::OpenMode::read).query_uint("SELECT max(number) FROM change")));
    log::Command command = commands_.make_command();
    ASSERT_TRUE(google::protobuf::TextFormat::MergeFromString(text, &command));
    const std::string before = dump_data();
    for (int write = 1;; ++write) {
      const log::Outcome outcome = apply_to_all(failing_at_write(command, write));
      if (!has_failed(outcome)) {
        ASSERT_EQ(outcome.code(), 0) << error_message(outcome);
        ASSERT_GT(write, 1);
        break;
      }
      ASSERT_EQ(dump_data(), before) << "after a failure at write " << write;
      ++failure_count;
    }
    covered_types.insert(command.operation_case());
    if (++command_count_ % 3 == 0) commit_all();
  }

  void commit_all() {
    for (std::size_t i = 1; i < states_.size(); ++i) {
      take_events(i);
      ASSERT_TRUE(states_[i]->commit());
      EXPECT_EQ(states_[i]->compute_checksum().value(), states_[0]->compute_checksum().value());
      EXPECT_EQ(events_[i], events_[0]) << "no change is lost, or delivered twice";
    }
  }
  Revision revision() const { return states_[0]->applied_position().revision; }

  std::set<int> covered_types;
  int failure_count = 0;

 private:
  Path file(std::size_t node) const { return directory_.path() / fmt::format("{}.db", node); }

  log::Outcome apply_to_all(const log::Command& command) {
    const std::string encoded = states_[0]->apply(++index_, command.SerializeAsString()).value();
    for (std::size_t i = 1; i < states_.size(); ++i) {
      EXPECT_EQ(states_[i]->apply(index_, command.SerializeAsString()).value(), encoded);
      EXPECT_EQ(states_[i]->running_hash(), states_[0]->running_hash());
    }
    take_events(0);
    take_events(1);  // while its transaction stays open
    EXPECT_TRUE(states_[0]->commit());
    log::Outcome outcome;
    EXPECT_TRUE(outcome.ParseFromString(encoded));
    return outcome;
  }
  void take_events(std::size_t node) {
    for (const ConfigChangeEvent& event : states_[node]->take_changes().events)
      events_[node].emplace_back(event.revision, event.release->address_text);
  }

  // All rows of the first node, except for those that record a rejection.
  std::string dump_data() const {
    Database database(file(0), Database::OpenMode::read);
    std::string dump = std::to_string(revision());
    RowCursor tables = database.query(
        "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT IN ('position', 'attempt', 'answered', "
        "'audit_share')");
    while (tables.next()) {
      SQLite::Statement select = database.prepare("SELECT * FROM " + tables.get_string(0));
      for (RowCursor rows(select); rows.next();) {
        for (int column = 0; column < rows.column_count(); ++column)
          dump += rows.get_string(column) + '|';
      }
    }
    return dump;
  }

  TempDirectory directory_;
  TestCommandFactory commands_;
  std::array<std::unique_ptr<State>, 3> states_;
  std::array<std::vector<std::pair<Revision, std::string>>, 3> events_;
  LogIndex index_ = 0;
  int command_count_ = 0;
};

TEST_F(ThreeStates, StayEqualAfterAFailureAtEachWriteOfEachCommandType) {
  const auto content = [](const std::string& text) {
    return fmt::format(R"(format: "yaml" content: "{}" md5: "{}")", text, md5_hex(text));
  };
  const auto item = [&](const std::string& text) {
    return fmt::format(R"({} sha256: "{}")", content(text), sha256_hex(text));
  };
  std::string encrypted;
  for (const char byte : kEncryptedContentMagic)
    encrypted += fmt::format("\\{:03o}", static_cast<unsigned char>(byte));

  survive(fmt::format(R"(initialize_cluster {{ cluster_id: "c" version: {} environments: ["dev", "prod"] )"
                      R"(admin_name: "admin" admin_password_hash: "h" }})",
                      kLatestCommandVersion));
  survive(fmt::format("raise_version {{ version: {} }}", kLatestCommandVersion));
  survive(R"(write_probe { id: "p" })");
  survive(R"(put_token_keys { public_keys: "k" })");
  survive(R"(put_environment { name: "test" })");
  survive(R"(delete_environment { name: "test" })");
  survive(R"(put_application { name: "old" })");
  survive(R"(put_cluster { environment: "dev" application: "old" name: "eu" })");
  survive(R"(delete_cluster { environment: "dev" application: "old" name: "eu" })");
  survive(R"(delete_application { name: "old" })");

  survive("publish_configs { configs { $CONFIG " + item("a: 1") + " } }");
  const auto stop = [](const std::string& action, Stop::Kind kind) {
    return fmt::format(R"(action: "{}" stop: '{}')", action, serialize(Stop{.kind = kind}));
  };
  survive("stop_change { number: $CHANGE " + stop("stop", Stop::Kind::refused) + " }");
  survive("publish_configs { configs { $CONFIG " + item("a: " + std::string(2000, '2')) + " } }");
  survive("delete_config { $CONFIG }");
  survive("roll_back_config { $CONFIG target_release: 1 }");
  survive("save_draft { $CONFIG " + content("a: 3") + " }");
  survive("discard_draft { $CONFIG }");
  survive("promote_configs { configs { draft { $CONFIG " + content("a: 3") +
          R"( } source_address: "dev/shop/default/a.yaml" source_release: 1 } unchanged {
            address: "prod/shop/default/a.yaml" release: 1 source_address: "qa/shop/default/a.yaml" source_release: 1 } })");
  survive(R"(put_environment_keys { application: "shop" patterns: "db.*" })");
  survive(R"(pipeline: "p" record_pipeline_commit { scope: "dev/" hash: "b" time_ms: 1 predecessors: "a" })");
  survive(R"(put_import_marks { marks { name: "m" value: "v" } })");
  survive(R"(put_mapping { kind: "nacos-group" name: "G" target: "shop" })");
  survive(R"(delete_mapping { kind: "nacos-group" name: "G" })");

  const std::string steps = serialize(Steps{.shares = {100, kSlotCount / 2}, .interval = std::chrono::seconds(1)});
  survive("publish_configs { targeting { steps: '" + steps + "' } configs { $CONFIG " + item("a: 4") + " } }");
  survive("advance_change { number: $CHANGE state_revision: $REVISION }");
  survive("stop_change { number: $CHANGE " + stop("pause", Stop::Kind::manual) + " }");
  survive(R"(stop_change { number: $CHANGE action: "resume" })");
  survive("stop_change { number: $CHANGE " + stop("stop", Stop::Kind::manual) + " }");
  survive("publish_configs { targeting { share: 100 } configs { $CONFIG " + item("a: 6") + " } }");
  survive("publish_change { number: $CHANGE revision: $REVISION }");

  survive(R"(put_user { name: "li" password_hash: "h" })");
  survive(R"(set_password { name: "li" password_hash: "i" })");
  survive(R"(change_grant { user: "li" role: "publisher" })");
  survive(R"(put_change { title: "t" edits { $CONFIG )" + content("a: 5") + " } }");
  const Revision request = revision();
  survive(fmt::format(R"(actor: "li" review_change {{ number: $CHANGE verdict: "approve" revision: {} }})", request));
  survive(fmt::format(R"(actor: "li" schedule_change {{ number: $CHANGE revision: {} at_ms: {} }})", request,
                      kTestClockStartMs + 1'000'000));
  survive(fmt::format("publish_change {{ number: $CHANGE revision: {} configs {{ configs {{ $CONFIG {} }} }} }}",
                      request, item("a: 5")));

  survive(R"(put_team { name: "sales" })");
  survive(R"(change_team_member { team: "sales" name: "li" })");
  survive(R"(change_team_grant { team: "sales" role: "viewer" })");
  survive(R"(put_team_rules { team: "sales" rules { name: "dev" approvals: 1 } })");
  survive(R"(delete_team { name: "sales" })");
  survive(R"(create_access_key { id: "ck_1" applications: "shop" expires_ms: 1 })");
  survive(R"(record_key_uses { uses { id: "ck_1" time_ms: 1 } })");
  survive(R"(warn_key_expiry { id: "ck_1" })");
  survive(R"(revoke_access_key { id: "ck_1" })");
  survive(R"(revoke_token { token_id: "t" user: "li" expires_ms: 1 })");
  survive(R"(record_audit { records { actor: "li" action: "login" outcome: "done" } })");
  survive(R"(delete_user { name: "li" })");

  survive(R"(put_subscription { name: "s" events: "publish" receiver_type: "webhook" language: "en" url: ")" +
          encrypted + R"(" })");
  survive(R"(record_deliveries { progress { subscription: "s" created_revision: $REVISION )"
          R"(deliveries { first_id: 1 last_id: 1 state: "failed" } } })");
  survive(R"(retry_deliveries { name: "s" })");
  survive(R"(delete_subscription { name: "s" })");
  survive(R"(put_schema { pattern: "prod/shop/*/*" content: "{}" })");
  survive(R"(delete_schema { pattern: "prod/shop/*/*" })");
  survive(
      R"(purge_history { releases: [1, 2] changes: 5 max_audit_id: 5 tokens: "t" access_keys: "ck_1" elapsed_ms: 1 })");
  survive(R"(put_keyring { wrapped_keyring: "k" })");
  survive(R"(reencrypt { items { address: "prod/shop/default/a.yaml" } })");
  commit_all();

  const auto* const operations = log::Command::descriptor()->FindOneofByName("operation");
  for (int i = 0; i < operations->field_count(); ++i)
    EXPECT_TRUE(covered_types.contains(operations->field(i)->number())) << operations->field(i)->name();
  RecordProperty("failures", failure_count);
}

class FailingCommand : public StateTest {
 protected:
  FailingCommand() : StateTest({.before_write = fail_requested_write}) {
    run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  }
  void execute(const std::string& sql) {
    state.reset();
    Database(file, Database::OpenMode::write).execute_script(sql);
    reopen();
  }
};

TEST_F(FailingCommand, IsAuditedAndReportedWithItsEntryAndActor) {
  ASSERT_TRUE(has_failed(apply(failing_at_write(commands.publish(kTestConfigAddress, "a: 2\n"), 2))));
  const ChangeSet changes = commit();
  EXPECT_THAT(changes.events, IsEmpty());
  ASSERT_THAT(changes.failed_commands, SizeIs(1));
  EXPECT_EQ(changes.failed_commands[0].index, index_);
  EXPECT_EQ(changes.failed_commands[0].cause, "injected failure");
  const AuditRecord record = audit_records().front();
  EXPECT_EQ(std::tie(record.actor, record.action, record.target, record.outcome),
            std::tuple("wang", "config.publish", kTestConfigAddress, "internal"));
}

TEST_F(FailingCommand, KeepsItsOutcomeWhenItIsProposedAgain) {
  log::Command command = failing_at_write(commands.publish(kTestConfigAddress, "a: 2\n"), 1);
  run(command);
  command.set_request_id("another attempt");
  const log::Outcome again = run(command);
  EXPECT_TRUE(has_failed(again) && again.is_duplicate());
}

TEST_F(FailingCommand, CanBeOneThatSqliteRejects) {
  execute("CREATE TRIGGER bug BEFORE INSERT ON draft BEGIN SELECT RAISE(ABORT, 'a constraint'); END");
  EXPECT_TRUE(has_failed(run(commands.save_draft(kTestConfigAddress, "a: 2\n"))));
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
}

TEST_F(FailingCommand, EndsEvenIfItsFailureCannotBeRecorded) {
  const log::Command command = commands.publish(kTestConfigAddress, "a: 2\n");
  run_ok(command);
  execute("UPDATE answered SET outcome = x'ff'");
  EXPECT_TRUE(has_failed(run(command)));
  run_ok(commands.publish(kTestConfigAddress, "a: 3\n"));
}

TEST_F(FailingCommand, IsNotOneThatReadsAContentWithAWrongChecksum) {
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  execute("UPDATE release SET content = x'00' WHERE version = 1");
  const auto outcome = state->apply(index_ + 1, commands.roll_back(kTestConfigAddress, 1).SerializeAsString());
  ASSERT_FALSE(outcome) << "other nodes may have the right content";
  EXPECT_EQ(outcome.error().code, Code::corruption);
}

TEST(LocalFailures, AreWhatOtherNodesMayNotSee) {
  for (const int code : {SQLITE_FULL, SQLITE_IOERR_WRITE, SQLITE_NOMEM, SQLITE_CORRUPT, SQLITE_BUSY, SQLITE_READONLY})
    EXPECT_TRUE(is_local_failure(SQLite::Exception("", code))) << code;
  EXPECT_TRUE(is_local_failure(std::bad_alloc()));
  EXPECT_TRUE(is_local_failure(std::system_error(std::make_error_code(std::errc::too_many_files_open))));
  EXPECT_FALSE(is_local_failure(SQLite::Exception("", SQLITE_CONSTRAINT_PRIMARYKEY)));
  EXPECT_FALSE(is_local_failure(InvariantViolation("")));
  EXPECT_FALSE(is_local_failure(std::out_of_range("")));
}

// Each parameter damages kTestConfigAddress, which has two releases and a gray release.
class UnloadableConfig : public FailingCommand, public testing::WithParamInterface<const char*> {
 protected:
  UnloadableConfig() {
    run_ok(commands.publish(kOtherTestConfigAddress, "b: 1\n"));
    run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
    run_ok(commands.start_gray_release(kTestConfigAddress, "a: 3\n", 100));
    execute(GetParam());
  }
  // Applies the command as a node proposes it that cannot load the config.
  ReleasePtr repair(log::Command command) {
    log::Command::UnloadableConfig& config = *command.add_unloadable_configs();
    config.set_address(kTestConfigAddress);
    config.set_revision(find_release(kTestConfigAddress)->revision);
    run_ok(command);
    const ReleasePtr release = find_release(kTestConfigAddress);
    EXPECT_FALSE(release->load_error || (release->overlay && !release->overlay->changes().empty()));
    return release;
  }
};

INSTANTIATE_TEST_SUITE_P(, UnloadableConfig,
                         testing::Values("DELETE FROM change WHERE active", "UPDATE change_edit SET content = x'00'",
                                         "UPDATE overlay SET history = '{'",
                                         "UPDATE release SET content = x'00' WHERE version = 2"));

TEST_P(UnloadableConfig, FailsAloneByName) {
  const ReleasePtr release = find_release(kTestConfigAddress);
  ASSERT_TRUE(release->load_error);
  EXPECT_THAT(*release->load_error, HasReason("config_unloadable"));
  EXPECT_EQ(release->load_error->values.at("address").as_string(), kTestConfigAddress);
  EXPECT_EQ(find_release(kOtherTestConfigAddress)->content.unchecked_bytes(), "b: 1\n");
  EXPECT_TRUE(queries.list_watched_changes());
}

TEST_P(UnloadableConfig, IsRepairedByPublishingTheSameContentWithoutSteps) {
  log::Command policy = commands.make_command();
  policy.mutable_put_environment()->set_name("prod");
  policy.mutable_put_environment()->set_steps(serialize(Steps{1, {}, std::chrono::seconds(1)}));
  run_ok(policy);
  log::Command publish = commands.publish(kTestConfigAddress, "a: 2\n");
  publish.mutable_publish_configs()->set_skip_unchanged(true);
  EXPECT_EQ(repair(publish)->content.unchecked_bytes(), "a: 2\n");
}

TEST_F(FailingCommand, DoesNotTakeCorruptStepsForNoSteps) {
  log::Command policy = commands.make_command();
  policy.mutable_put_environment()->set_name("prod");
  policy.mutable_put_environment()->set_steps(serialize(Steps{1, {}, std::chrono::seconds(1)}));
  run_ok(policy);
  state.reset();
  Database(file, Database::OpenMode::write).execute("UPDATE environment SET steps = '{' WHERE name = 'prod'");
  reopen();

  EXPECT_TRUE(has_failed(run(commands.publish(kTestConfigAddress, "a: 2\n"))));
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 1\n");
  EXPECT_FALSE(queries.list_environments());
}

TEST_P(UnloadableConfig, IsRepairedByARollback) {
  EXPECT_EQ(repair(commands.roll_back(kTestConfigAddress, 1))->content.unchecked_bytes(), "a: 1\n");
}

TEST_P(UnloadableConfig, CanBeDeleted) {
  EXPECT_TRUE(repair(commands.delete_config(kTestConfigAddress))->deleted);
}

}  // namespace
}  // namespace cc::state
