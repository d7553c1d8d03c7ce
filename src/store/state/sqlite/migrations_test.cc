// Migration of state files, with steps that exist only here, and the files that are refused.
#include "store/state/sqlite/migrations.h"

#include <filesystem>
#include <iterator>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "store/state/sqlite/inspect_file.h"
#include "store/state/sqlite/schema_version.h"
#include "store/state/state.h"

namespace cc::state {
namespace {

using testing::HasSubstr;

constexpr Migration kAddsMotto{"9001_motto.sql", "ALTER TABLE environment ADD COLUMN motto TEXT NOT NULL DEFAULT 'a'"};
constexpr Migration kExtendsMotto{"9002_longer.sql", "UPDATE environment SET motto = motto || 'b'"};
constexpr Migration kFailsHalfway{"9002_broken.sql", "DELETE FROM environment; DELETE FROM no_such_table"};

class Migrations : public testing::Test {
 protected:
  // Opens the file as a version that has the steps of this one, and `more`.
  Result<> open_with(const std::vector<Migration>& more) {
    std::vector<Migration> steps(migrations().begin(), migrations().end());
    steps.insert(steps.end(), more.begin(), more.end());
    return guarded(file, [&] {
      Database database(file, Database::Access::write);
      return migrate(database, file, kNewestVersion, steps);
    });
  }
  void create_with_one_environment() {
    ASSERT_TRUE(open_with({}));
    execute("INSERT INTO environment (name, description, revision, created) VALUES ('prod', '', 1, 0)");
  }
  void execute(const std::string& sql) { Database(file, Database::Access::write).execute(sql); }
  std::string motto() {
    Database database(file, Database::Access::write);
    Rows rows = database.query("SELECT motto FROM environment");
    return rows.next() ? rows.text(0) : "no row";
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
  EXPECT_THAT(refused.error().message, HasSubstr("has schema 9001, written by a newer version"));
  EXPECT_FALSE(summarize_state(file));
}

// Their numbers of schemas are equal to ours, or higher.
TEST_F(Migrations, RefuseFilesFromBeforeTheFirstRelease) {
  execute("CREATE TABLE position (revision INTEGER); PRAGMA application_id = 0x43437374");
  for (const char* schema : {"1", "9", "26"}) {
    execute(std::string("PRAGMA user_version = ") + schema);
    for (const Error& error : {State::open(file).error(), summarize_state(file).error()}) {
      EXPECT_THAT(error.message, HasSubstr("config-center export")) << schema;
      EXPECT_THAT(error.message, HasSubstr("config-center apply")) << schema;
    }
  }
}

TEST_F(Migrations, ReadTheOriginOfAFileWithoutCreatingFiles) {
  EXPECT_EQ(origin_of(file), FileOrigin::unknown);
  EXPECT_TRUE(std::filesystem::is_empty(directory.path()));
  ASSERT_TRUE(open_with({}));
  EXPECT_EQ(origin_of(file), FileOrigin::released);
  execute("PRAGMA application_id = 0x43437374");
  const auto files = [&] { return std::distance(std::filesystem::directory_iterator(directory.path()), {}); };
  const auto before = files();
  EXPECT_EQ(origin_of(file), FileOrigin::unreleased);
  EXPECT_EQ(files(), before);
}

}  // namespace
}  // namespace cc::state
