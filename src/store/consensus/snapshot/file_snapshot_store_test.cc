#include "store/consensus/snapshot/file_snapshot_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "store/consensus/fake_state_machine.h"

namespace cc::consensus {
namespace {

using testing::HasSubstr;

class SnapshotsTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(snapshots.initialize()); }

  SnapshotReference write(Index index) {
    EXPECT_TRUE(state_machine.apply(index, "command " + std::to_string(index)));
    EXPECT_TRUE(state_machine.deliver_to_readers([] {}));
    EXPECT_TRUE(state_machine.commit());
    return snapshots.write(*state_machine.begin_snapshot().value()).value();
  }

  TempDirectory directory;
  FileSnapshotStore snapshots{directory.path(), 0};
  FakeStateMachine state_machine;
};

TEST_F(SnapshotsTest, ReferencesContainTheChecksumOfTheFile) {
  const SnapshotReference reference = write(7);
  EXPECT_EQ(reference.last_applied.index, 7u);
  EXPECT_EQ(reference.size_bytes, std::filesystem::file_size(snapshots.file_path(reference)));
  EXPECT_TRUE(snapshots.verify(snapshots.file_path(reference), reference));

  const SnapshotReference again = SnapshotReference::decode(reference.encode()).value();
  EXPECT_EQ(again.last_applied.index, reference.last_applied.index);
  EXPECT_EQ(again.last_applied.command_crc, reference.last_applied.command_crc);
  EXPECT_EQ(again.size_bytes, reference.size_bytes);
  EXPECT_EQ(again.sha256, reference.sha256);
}

TEST_F(SnapshotsTest, DetectsAnyDamageOfAReference) {
  const std::string good = write(7).encode();
  for (std::size_t at = 0; at < good.size(); ++at) {
    std::string bad = good;
    bad[at] = static_cast<char>(bad[at] ^ 0x10);
    EXPECT_FALSE(SnapshotReference::decode(bad)) << at;
    EXPECT_FALSE(SnapshotReference::decode(good.substr(0, at))) << at;
  }
}

TEST_F(SnapshotsTest, DetectsCorruptAndMissingFiles) {
  const SnapshotReference reference = write(7);
  const Path file = snapshots.file_path(reference);
  std::string content = read_file(file).value();
  content.back() = static_cast<char>(content.back() ^ 1);
  ASSERT_TRUE(write_file(file, content));
  EXPECT_EQ(snapshots.verify(snapshots.file_path(reference), reference).error().code, Code::corruption);
  std::filesystem::remove(file);
  EXPECT_THAT(snapshots.verify(snapshots.file_path(reference), reference).error().message, HasSubstr("missing"));
}

TEST_F(SnapshotsTest, KeepsTheLatestTwo) {
  const SnapshotReference first = write(1);
  snapshots.on_committed(first);
  const SnapshotReference second = write(2);
  snapshots.on_committed(second);
  const SnapshotReference third = write(3);
  EXPECT_TRUE(snapshots.verify(snapshots.file_path(first), first)) << "the log does not have the third yet";
  snapshots.on_committed(third);
  EXPECT_FALSE(snapshots.verify(snapshots.file_path(first), first));
  EXPECT_TRUE(snapshots.verify(snapshots.file_path(second), second));
  EXPECT_TRUE(snapshots.verify(snapshots.file_path(third), third));
}

TEST_F(SnapshotsTest, RemovesUnfinishedFilesAtStart) {
  const SnapshotReference reference = write(1);
  const Path half = snapshots.file_path(reference).string() + ".unfinished";
  ASSERT_TRUE(write_file(half, "half a snapshot"));
  ASSERT_TRUE(snapshots.initialize());
  EXPECT_FALSE(std::filesystem::exists(half));
  EXPECT_TRUE(snapshots.verify(snapshots.file_path(reference), reference));
}

TEST_F(SnapshotsTest, RemovesAFileThatCannotBeWritten) {
  state_machine.on_write_snapshot = []() -> Result<> { return fail(Code::unavailable, "no"); };
  EXPECT_FALSE(snapshots.write(*state_machine.begin_snapshot().value()));
  EXPECT_TRUE(std::filesystem::is_empty(directory.path() / "snapshots"));
}

TEST_F(SnapshotsTest, WaitsForSpaceAndAfterAFailureUnlessRequested) {
  EXPECT_TRUE(snapshots.can_start_snapshot(1));
  EXPECT_FALSE(snapshots.can_start_snapshot(std::uint64_t{1} << 62));
  EXPECT_FALSE(snapshots.can_start_snapshot(1));
  snapshots.reset_backoff();
  EXPECT_TRUE(snapshots.can_start_snapshot(1));
  EXPECT_FALSE((FileSnapshotStore{directory.path(), std::uint64_t{1} << 62}.can_start_snapshot(1)));
}

}  // namespace
}  // namespace cc::consensus
