#include "store/state/sqlite/checksum.h"

#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "store/state/command_version.h"
#include "store/state/sqlite/migrations.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class ComparedState : public StateTest {
 protected:
  // A node with the same state, except for `change`.
  std::unique_ptr<State> other_node(const std::string& change) {
    const Path other = directory.path() / "other.db";
    EXPECT_TRUE(state->begin_snapshot().value()->write_to(other));
    Database(other, Database::OpenMode::write).execute_script(change);
    return State::open(other).value();
  }
  void apply_on_both(State& other, const log::Command& command) {
    apply(command);
    EXPECT_TRUE(other.apply(index_, command.SerializeAsString()));
  }
};

TEST_F(ComparedState, HasAChecksumOfEveryTable) {
  Database database(file, Database::OpenMode::write);
  database.execute_script("PRAGMA ignore_check_constraints = ON; BEGIN; CREATE TABLE added_later (x INTEGER)");
  database.execute("UPDATE position SET version = ?", kLatestCommandVersion);
  std::vector<std::string> tables;
  for (RowCursor rows = database.query("SELECT name FROM sqlite_master WHERE type = 'table'"); rows.next();)
    tables.push_back(rows.get_string(0));
  ASSERT_THAT(tables, testing::Contains("elapsed"));
  std::erase(tables, "compressed_content");  // counts as the contents of releases: compressed_contents_test.cc
  std::string before = compute_state_checksum(database);
  for (const std::string& table : tables) {
    std::vector<std::string> values;
    for (RowCursor rows = database.query("SELECT type FROM pragma_table_info(?)", table); rows.next();)
      values.emplace_back(rows.get_string_view(0) == "BLOB" ? "x''" : "4711");
    database.execute_script(fmt::format("INSERT INTO [{}] VALUES ({})", table, fmt::join(values, ",")));
    const std::string after = compute_state_checksum(database);
    EXPECT_NE(after, before) << table;
    before = after;
  }
}

TEST_F(ComparedState, HasTheChecksumOfTheEarlierSchemaDuringAnUpgrade) {
  Database database(directory.path() / "earlier.db", Database::OpenMode::write);
  const auto checksum_with = [&](std::span<const SchemaMigration> steps) {
    EXPECT_TRUE(migrate_schema(database, directory.path() / "earlier.db", kLatestCommandVersion, steps));
    database.execute_script("BEGIN");
    std::string checksum = compute_state_checksum(database);
    database.execute_script("COMMIT");
    return checksum;
  };
  const std::string earlier = checksum_with(schema_migrations().first(schema_migrations().size() - 1));
  EXPECT_EQ(checksum_with(schema_migrations()), earlier);
}

TEST_F(ComparedState, KeepsAnotherRunningHashAfterOneOtherResult) {
  const auto other = other_node("UPDATE environment SET approvals = 2 WHERE name = 'prod'");
  apply_on_both(*other, commands.publish("dev/shop/default/a", "1", "text"));
  EXPECT_EQ(other->running_hash(), state->running_hash());
  apply_on_both(*other, commands.publish(kTestConfigAddress, "a: 1\n"));
  EXPECT_NE(other->running_hash(), state->running_hash());
  apply_on_both(*other, commands.publish("dev/shop/default/a", "2", "text"));
  EXPECT_NE(other->running_hash(), state->running_hash());
}

TEST_F(ComparedState, HasTheSameRunningHashAfterARefusalWithAnotherMessage) {
  const log::Command refused = commands.publish("none/shop/default/a", "1", "text");
  log::Outcome outcome = run(refused);
  ASSERT_THAT(outcome, IsRejected(Code::not_found));
  outcome.set_reason("other");
  outcome.set_values(R"({"text":"other words"})");
  const auto other = other_node(
      fmt::format("UPDATE answered SET outcome = x'{}' WHERE sequence = (SELECT max(sequence) FROM answered)",
                  to_hex(outcome.SerializeAsString())));
  apply(refused);
  EXPECT_THAT(other->apply(index_, refused.SerializeAsString()).value(), testing::HasSubstr("other words"));
  EXPECT_EQ(other->running_hash(), state->running_hash());
}

TEST_F(ComparedState, KeepsTheRunningHashOfTheLastCommit) {
  run_ok(commands.publish(kTestConfigAddress, "a: 1\n"));
  const std::uint64_t committed = state->running_hash();
  apply(commands.publish(kTestConfigAddress, "a: 2\n"));
  EXPECT_NE(state->running_hash(), committed);
  state->roll_back();
  EXPECT_EQ(state->running_hash(), committed);
  reopen();
  EXPECT_EQ(state->running_hash(), committed);
}

}  // namespace
}  // namespace cc::state
