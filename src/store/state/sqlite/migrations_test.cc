// Migration of state files, with steps that exist only here, and the files that are refused.
#include "store/state/sqlite/migrations.h"

#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "store/state/sqlite/inspect_file.h"
#include "store/state/state.h"

namespace cc::state {
namespace {

constexpr SchemaMigration kAddsMotto{"9001_motto.sql",
                                     "ALTER TABLE environment ADD COLUMN motto TEXT NOT NULL DEFAULT 'a'"};
constexpr SchemaMigration kExtendsMotto{"9002_longer.sql", "UPDATE environment SET motto = motto || 'b'"};
constexpr SchemaMigration kFailsHalfway{"9002_broken.sql", "DELETE FROM environment; DELETE FROM no_such_table"};

class Migrations : public testing::Test {
 protected:
  // Opens the file as a version that has the steps of this one, and `more`.
  Result<> open_with(const std::vector<SchemaMigration>& more) {
    std::vector<SchemaMigration> steps(schema_migrations().begin(), schema_migrations().end());
    steps.insert(steps.end(), more.begin(), more.end());
    return catch_sqlite_errors(file, [&] {
      Database database(file, Database::OpenMode::write);
      return migrate_schema(database, file, kLatestCommandVersion, steps);
    });
  }
  void create_with_one_environment() {
    ASSERT_TRUE(open_with({}));
    execute("INSERT INTO environment (name, description, revision, created) VALUES ('prod', '', 1, 0)");
  }
  void execute(const std::string& sql) { Database(file, Database::OpenMode::write).execute_script(sql); }
  std::string motto() {
    Database database(file, Database::OpenMode::write);
    RowCursor rows = database.query("SELECT motto FROM environment");
    return rows.next() ? rows.get_string(0) : "no row";
  }

  TempDirectory directory;
  Path file = directory.path() / "state.db";
};

TEST_F(Migrations, ApplyEachMissingStepOnceAndInOrder) {
  create_with_one_environment();
  ASSERT_TRUE(open_with({kAddsMotto, kExtendsMotto}));
  EXPECT_EQ(motto(), "ab");
  ASSERT_TRUE(open_with({kAddsMotto, kExtendsMotto}));
  EXPECT_EQ(motto(), "ab");
}

TEST_F(Migrations, UndoOnlyTheStepThatFailsAndContinueThere) {
  create_with_one_environment();
  EXPECT_FALSE(open_with({kAddsMotto, kFailsHalfway}));
  EXPECT_EQ(motto(), "a");
  ASSERT_TRUE(open_with({kAddsMotto, kExtendsMotto}));
  EXPECT_EQ(motto(), "ab");
}

TEST_F(Migrations, KeepWhatAccessKeysReadAndDateAccountsFromTheirLastLogin) {
  {
    Database database(file, Database::OpenMode::write);
    ASSERT_TRUE(migrate_schema(database, file, kLatestCommandVersion, schema_migrations().first(2)));
  }
  execute(
      "INSERT INTO access_key VALUES ('ck_1', '', '', 'shop', '', '', NULL, 0, 'lead', 0, 1, x'', 'viewer', 1, 0, '', "
      "0, 0);"
      "INSERT INTO user (name, display_name, password_hash, disabled, created, token_epoch, revision, account) VALUES "
      "('local', '', x'', 0, 1, 1, 1, ''), ('sso', '', x'', 0, 1, 1, 1, 'a'), ('ldap', '', x'', 0, 1, 1, 1, 'ldap:b');"
      "INSERT INTO attempt VALUES (1, 5, 'sso', '', '', 'login', 'sso', 'done', '', '', 1, '', ''), "
      "(2, 9, 'local', '', '', 'login', 'local', 'done', '', '', 1, '', '')");
  ASSERT_TRUE(open_with({}));
  Database database(file, Database::OpenMode::write);
  EXPECT_EQ(database.query_uint("SELECT shared_secrets FROM access_key"), 1u);
  EXPECT_EQ(database.query_uint("SELECT confirmed FROM user WHERE name = 'local'"), 0u);
  EXPECT_EQ(database.query_uint("SELECT confirmed FROM user WHERE name = 'sso'"), 5u);
  EXPECT_EQ(database.query_uint("SELECT confirmed FROM user WHERE name = 'ldap'"), 9u)
      << "it was checked until the end";
}

TEST_F(Migrations, RefuseAFileThatANewerVersionHasMigrated) {
  ASSERT_TRUE(open_with({kAddsMotto}));
  const auto refused = State::open(file);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error(), HasReason("state_schema_too_new", {{"version", 9001}}));
  EXPECT_FALSE(summarize_state(file));
}

}  // namespace
}  // namespace cc::state
