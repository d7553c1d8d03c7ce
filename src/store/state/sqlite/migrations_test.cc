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

TEST_F(Migrations, RefuseAFileThatANewerVersionHasMigrated) {
  ASSERT_TRUE(open_with({kAddsMotto}));
  const auto refused = State::open(file);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error(), HasReason("state_schema_too_new", {{"version", 9001}}));
  EXPECT_FALSE(summarize_state(file));
}

}  // namespace
}  // namespace cc::state
