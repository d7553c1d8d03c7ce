#include "store/state/sqlite/page_checksums.h"

#include <filesystem>
#include <fstream>
#include <random>
#include <string>
#include <vector>

#include <sqlite3.h>

#include "store/state/sqlite/corruption_listener.h"
#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

class PageChecksums : public StateTest {
 protected:
  static constexpr std::size_t kPage = kSqlitePageBytes, kWalHeader = 32, kFrame = 24 + kPage;

  PageChecksums() { run_ok(commands.publish_uncompressed(kTestConfigAddress, std::string(20'000, 'x'))); }

  static void flip(const Path& path, std::size_t offset, unsigned bit = 0) {
    std::fstream stream(path, std::ios::in | std::ios::out | std::ios::binary);
    const int byte = stream.seekg(static_cast<std::streamoff>(offset)).get();
    stream.seekp(static_cast<std::streamoff>(offset)).put(static_cast<char>(byte ^ (1 << bit)));
  }
  static Path wal_path(const Path& path) { return path.string() + "-wal"; }
  // The files as a crash would leave them.
  void copy_files() {
    for (const char* suffix : {"", "-wal", "-shm"}) {
      std::filesystem::copy_file(file.string() + suffix, copy.string() + suffix,
                                 std::filesystem::copy_options::overwrite_existing);
    }
  }

  Path copy = directory.path() / "copy.db";
  std::vector<std::string> reports;
  CorruptionListener listener{file, [this](const std::string& description) { reports.push_back(description); }};
};

TEST_F(PageChecksums, DetectAFlippedBitInEachPage) {
  state.reset();
  std::mt19937 dice(1);
  for (std::size_t page = 0; page < std::filesystem::file_size(file) / kPage; ++page) {
    const std::size_t offset = page * kPage + dice() % kPage;
    const unsigned bit = dice() % 8;
    flip(file, offset, bit);
    reports.clear();
    const auto opened = State::open(file);
    ASSERT_FALSE(opened) << "byte " << offset;
    EXPECT_EQ(opened.error().code, Code::corruption);
    EXPECT_FALSE(reports.empty());
    flip(file, offset, bit);
  }
  EXPECT_TRUE(State::open(file));
}

TEST_F(PageChecksums, AreNotDisabledByACorruptHeader) {
  constexpr std::size_t kNumberOfReservedBytes = 20;
  state.reset();
  flip(file, kNumberOfReservedBytes, 4);
  EXPECT_FALSE(State::open(file));
  EXPECT_FALSE(reports.empty());
}

TEST_F(PageChecksums, DetectAPageInTheWrongPlace) {
  state.reset();
  std::string bytes = read_file(file).value();
  const std::size_t overflow = bytes.find(std::string(4000, 'x')) / kPage * kPage;
  bytes.replace(overflow, kPage, bytes.substr(overflow + kPage, kPage));
  ASSERT_TRUE(write_file(file, bytes));
  EXPECT_FALSE(State::open(file));
  EXPECT_THAT(reports, testing::Contains(testing::HasSubstr("wrong checksum")));
}

TEST_F(PageChecksums, DetectDamageInTheWriteAheadLogOfAnOpenState) {
  flip(wal_path(file), read_file(wal_path(file)).value().rfind(std::string(4000, 'x')));
  EXPECT_EQ(state->compute_checksum().error().code, Code::corruption);
  EXPECT_THAT(reports, testing::Contains(testing::HasSubstr("state.db-wal")));
  EXPECT_FALSE(state->begin_snapshot().value()->write_to(copy)) << "a snapshot must not give the page a new checksum";
}

TEST_F(PageChecksums, KeepTheWriteAheadLogValidAfterACrash) {
  copy_files();
  EXPECT_EQ(State::open(copy).value()->compute_checksum().value(), checksum());
}

TEST_F(PageChecksums, TakeAFrameWithoutItsTrailerAsAnIncompleteWrite) {
  const std::string before = checksum();
  run_ok(commands.publish(kTestConfigAddress, "lost", "text"));
  copy_files();
  std::string wal = read_file(wal_path(copy)).value();
  constexpr std::size_t kTrailer = kReservedPageBytes;
  wal.replace(wal.size() - kTrailer, kTrailer, std::string(kTrailer, '\0'));
  ASSERT_TRUE(write_file(wal_path(copy), wal));
  EXPECT_EQ(State::open(copy).value()->compute_checksum().value(), before);
}

TEST_F(PageChecksums, SurviveACheckpointByAnotherProgram) {
  copy_files();
  SQLite::Database(copy.string(), SQLite::OPEN_READWRITE).exec("PRAGMA wal_checkpoint(TRUNCATE)");
  EXPECT_EQ(State::open(copy).value()->compute_checksum().value(), checksum());
}

TEST_F(PageChecksums, CoverPagesThatWereWrittenTwiceOrFreedInOneTransaction) {
  Database(file, Database::OpenMode::write)
      .execute_script(
          "PRAGMA cache_size = 10; BEGIN; CREATE TABLE t (x); INSERT INTO t VALUES (zeroblob(500000));"
          "UPDATE t SET x = randomblob(600000); DROP TABLE t; COMMIT");
  copy_files();
  const auto recovered = State::open(copy).value();
  EXPECT_TRUE(recovered->begin_snapshot().value()->write_to(directory.path() / "snapshot")) << "it reads all pages";
  EXPECT_GT(std::filesystem::file_size(directory.path() / "snapshot"), 600'000u);
}

TEST_F(PageChecksums, RefuseCorruptFramesOnlyIfTheyWereCheckpointed) {
  Database(file, Database::OpenMode::checkpoint).execute_script("PRAGMA wal_checkpoint(PASSIVE)");
  copy_files();
  EXPECT_FALSE(has_corrupt_checkpointed_wal_frames(copy));
  const std::size_t last_frame = std::filesystem::file_size(wal_path(file)) - kFrame;
  for (const std::size_t offset : {std::size_t{17}, kWalHeader + 9, last_frame + 100}) {
    copy_files();
    flip(wal_path(copy), offset);
    EXPECT_EQ(State::open(copy).error().code, Code::corruption) << "byte " << offset;
  }

  const std::string checkpointed = checksum();
  run_ok(commands.publish(kTestConfigAddress, "lost", "text"));
  copy_files();
  flip(wal_path(copy), kWalHeader + 100);
  EXPECT_EQ(State::open(copy).value()->compute_checksum().value(), checkpointed);
}

}  // namespace
}  // namespace cc::state
