#include "store/state/sqlite/checkpointer.h"

#include <gtest/gtest.h>

#include "base/async/wait_fixture.h"

namespace cc::state {
namespace {

class CheckpointsTest : public testing::Test {
 protected:
  explicit CheckpointsTest(int copied_from = 50)
      : checkpoints(file, writer, {.soft_limit_pages = copied_from, .hard_limit_pages = 200}) {
    writer.execute_script("CREATE TABLE t (x BLOB)");
  }

  void commit(int times) {
    for (int i = 0; i < times; ++i) {
      writer.execute("INSERT INTO t VALUES (?)", Blob{content});
      checkpoints.on_commit();
    }
  }
  std::uintmax_t wal_pages() const { return std::filesystem::file_size(file.string() + "-wal") / 4096; }

  TempDirectory directory;
  Path file = directory.path() / "state.db";
  std::string content = std::string(3000, 'x');
  Database writer{file, Database::OpenMode::write};
  Checkpointer checkpoints;
};

TEST_F(CheckpointsTest, KeepTheLogShortUnderContinuousCommits) {
  commit(3000);
  EXPECT_LT(wal_pages(), 300u);
  EXPECT_GT(std::filesystem::file_size(file), 2000u * 4096) << "what was copied is in the file";
}

// Under load, the next transaction begins right after a commit.
TEST_F(CheckpointsTest, BeginWhileATransactionIsOpen) {
  for (int i = 0; i < 30; ++i)
    writer.execute("INSERT INTO t VALUES (?)", Blob{content});
  writer.execute_script("BEGIN IMMEDIATE");
  checkpoints.on_commit();
  EXPECT_TRUE(eventually([&] { return std::filesystem::file_size(file) > 30 * 4096; }));
}

TEST_F(CheckpointsTest, ContinueDuringALongReadAndReuseTheLogAfterwards) {
  {
    Database reader(file, Database::OpenMode::read);
    reader.execute_script("BEGIN");
    ASSERT_FALSE(reader.query("SELECT x FROM t").next());
    commit(1000);
    EXPECT_GT(wal_pages(), 1000u);
    ASSERT_FALSE(reader.query("SELECT x FROM t").next());
  }
  const auto max_pages = wal_pages();
  commit(3000);
  EXPECT_LT(wal_pages(), max_pages + 300);
}

class RareCheckpointsTest : public CheckpointsTest {
 protected:
  RareCheckpointsTest() : CheckpointsTest(450) {}
};

// Otherwise the writer would copy all pages itself.
TEST_F(RareCheckpointsTest, LeaveRoomForSeveralLargeTransactions) {
  content.resize(100 * 4096);
  commit(20);
  EXPECT_GT(wal_pages(), 300u);
}

}  // namespace
}  // namespace cc::state
