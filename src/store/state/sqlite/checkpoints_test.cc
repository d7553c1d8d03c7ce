#include "store/state/sqlite/checkpoints.h"

#include <gtest/gtest.h>

#include "base/async/wait_fixture.h"

namespace cc::state {
namespace {

class CheckpointsTest : public testing::Test {
 protected:
  explicit CheckpointsTest(int copied_from = 50)
      : checkpoints(file, writer, {.copied_from = copied_from, .too_many = 200}) {
    writer.execute("CREATE TABLE t (x BLOB)");
  }

  void commit(int times) {
    for (int i = 0; i < times; ++i) {
      writer.run("INSERT INTO t VALUES (?)", Blob{content});
      checkpoints.committed();
    }
  }
  std::uintmax_t pages_of_wal() const { return std::filesystem::file_size(file.string() + "-wal") / 4096; }

  TempDirectory folder;
  Path file = folder.path() / "state.db";
  std::string content = std::string(3000, 'x');
  Database writer{file, Database::Access::write};
  Checkpoints checkpoints;
};

TEST_F(CheckpointsTest, KeepTheLogShortUnderContinuousCommits) {
  commit(3000);
  EXPECT_LT(pages_of_wal(), 300u);
  EXPECT_GT(std::filesystem::file_size(file), 2000u * 4096) << "what was copied is in the file";
}

// Under load, the next transaction begins right after a commit.
TEST_F(CheckpointsTest, BeginWhileATransactionIsOpen) {
  for (int i = 0; i < 30; ++i)
    writer.run("INSERT INTO t VALUES (?)", Blob{content});
  writer.execute("BEGIN IMMEDIATE");
  checkpoints.committed();
  EXPECT_TRUE(eventually([&] { return std::filesystem::file_size(file) > 30 * 4096; }));
}

TEST_F(CheckpointsTest, ContinueDuringALongReadAndReuseTheLogAfterwards) {
  {
    Database reader(file, Database::Access::read);
    reader.execute("BEGIN");
    ASSERT_FALSE(reader.query("SELECT x FROM t").next());
    commit(1000);
    EXPECT_GT(pages_of_wal(), 1000u);
    ASSERT_FALSE(reader.query("SELECT x FROM t").next());
  }
  const auto longest = pages_of_wal();
  commit(3000);
  EXPECT_LT(pages_of_wal(), longest + 300);
}

class RareCheckpointsTest : public CheckpointsTest {
 protected:
  RareCheckpointsTest() : CheckpointsTest(450) {}
};

// Otherwise the writer would copy all pages itself.
TEST_F(RareCheckpointsTest, LeaveRoomForSeveralLargeTransactions) {
  content.resize(100 * 4096);
  commit(20);
  EXPECT_GT(pages_of_wal(), 300u);
}

}  // namespace
}  // namespace cc::state
