#include "store/consensus/storage/file_log_storage.h"

#include <unistd.h>

#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "store/consensus/storage/offline_storage.h"
#include "store/consensus/storage/segment_files.h"
#include "store/consensus/storage/segment_format.h"

namespace cc::consensus {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class FileLogStorageTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(reopen());
    ASSERT_TRUE((**files).bootstrap(members));
    ASSERT_TRUE(reopen());
  }
  // Closes the storage, and returns what the next start finds.
  Result<FileLogStorage::LoadResult> reopen() {
    files.reset();
    TRYV(directory.recover_if_exists());
    files.emplace(directory);
    return (**files).load();
  }
  void append(std::initializer_list<Term> terms, std::size_t size = 8) {
    for (const Term term : terms) {
      const std::string bytes(size, static_cast<char>('a' + term));
      ASSERT_TRUE(files->append({.term = term, .bytes = bytes}));
    }
  }
  // The terms of the entries that the next start finds.
  std::vector<Term> terms() {
    const FileLogStorage::LoadResult loaded = reopen().value();
    first = loaded.state.first_index;
    std::vector<Term> found;
    for (const Entry& entry : loaded.state.entries) {
      found.push_back(entry.term);
      if (entry.kind == EntryKind::command)
        EXPECT_EQ(entry.bytes, std::string(entry.bytes.size(), static_cast<char>('a' + entry.term)));
    }
    return found;
  }
  SnapshotMetadata make_metadata(Index index, Term term) const { return {index, term, members, 1}; }
  void expect_refused(const testing::Matcher<std::string>& message) {
    const auto loaded = reopen();
    ASSERT_FALSE(loaded);
    EXPECT_EQ(loaded.error().code, Code::corruption);
    EXPECT_THAT(loaded.error().message, message);
  }

  TempDirectory temp_dir;
  const LogDirectory directory = LogDirectory::open(temp_dir.path(), 1).value();
  const MemberList members{{{.member_id = 1, .address = "127.0.0.1:7848", .node_id = 1}}};
  std::optional<OfflineStorage> files;
  Index first = 0;
};

TEST_F(FileLogStorageTest, KeepsEntriesAcrossBlocksAndSegments) {
  append({2, 3, 4}, 4048);  // the first ends exactly at the end of a block
  append({5, 6, 7}, kSegmentBytes / 2);
  append({8}, kSegmentBytes + 8);
  append({9});
  EXPECT_THAT(terms(), ElementsAre(1, 2, 3, 4, 5, 6, 7, 8, 9));
}

TEST_F(FileLogStorageTest, ProbeLeavesTheLogAsItIs) {
  append({2});
  EXPECT_TRUE((**files).probe_disk());
  EXPECT_TRUE((**files).probe_disk());
  EXPECT_THAT(terms(), ElementsAre(1, 2));
}

TEST_F(FileLogStorageTest, ProbeReportsAFileThatCannotBeWritten) {
  std::filesystem::create_directory(directory.path() / "probe");
  EXPECT_EQ((**files).probe_disk().error().code, Code::unavailable);
}

TEST_F(FileLogStorageTest, ClosingWaitsForWorkOnOtherThreads) {
  bool done = false;
  (**files).run_in_background([] {}, [&] { done = true; });
  files.reset();
  EXPECT_TRUE(done);
}

TEST_F(FileLogStorageTest, KeepsTermAndVote) {
  ASSERT_TRUE((**files).save_vote(7, 42));
  const auto loaded = reopen();
  EXPECT_EQ(loaded->state.term, 7u);
  EXPECT_EQ(loaded->state.voted_for, 42u);
}

TEST_F(FileLogStorageTest, ReplacesEntriesFromTheMiddleOfAnOlderSegment) {
  append({2, 2, 2});
  ASSERT_TRUE(reopen());
  append({3, 3});
  (**files).truncate(4);
  append({4, 4});
  EXPECT_THAT(terms(), ElementsAre(1, 2, 2, 4, 4));
  (**files).truncate(2);
  append({5});
  EXPECT_THAT(terms(), ElementsAre(1, 5));
}

TEST_F(FileLogStorageTest, SnapshotRemovesOnlySegmentsBeforeTheKeptEntries) {
  append({2, 2});
  ASSERT_TRUE(reopen());
  append({3, 3, 3});
  ASSERT_TRUE(files->save_snapshot(make_metadata(5, 3), "reference", 3));
  EXPECT_THAT(terms(), ElementsAre(2, 2, 3, 3, 3));
  ASSERT_TRUE(files->save_snapshot(make_metadata(5, 3), "reference", 2));
  append({4});
  EXPECT_THAT(terms(), ElementsAre(3, 3, 3, 4));
  EXPECT_EQ(first, 4u);
  const auto loaded = reopen();
  EXPECT_EQ(loaded->encoded_snapshot_reference, "reference");
  EXPECT_EQ(loaded->state.snapshot.members, members);
}

TEST_F(FileLogStorageTest, SnapshotOfTheLeaderReplacesTheLog) {
  append({2, 2, 2});
  ASSERT_TRUE(files->save_snapshot(make_metadata(100, 5), "reference", 0));
  append({5});
  EXPECT_THAT(terms(), ElementsAre(5));
  EXPECT_EQ(first, 101u);
}

// The snapshot is on disk, and the entries that it replaces are still there. They end before it, at it, or after it.
TEST_F(FileLogStorageTest, KeepsEntriesThatFollowAnInterruptedReplacement) {
  Index last = 1;
  Term term = 2;
  for (const Index ahead : {5U, 3U, 2U}) {
    append({term, term, term});
    ASSERT_TRUE(write_snapshot_record(directory.path(), {.metadata = make_metadata(last + ahead, ++term)}));
    EXPECT_THAT(terms(), IsEmpty());
    append({term});
    EXPECT_THAT(terms(), ElementsAre(term));
    EXPECT_EQ(first, last + ahead + 1);
    last = first;
  }
}

TEST_F(FileLogStorageTest, FindsACorruptHeaderInASegmentWhoseClosingWasInterrupted) {
  const TempDirectory other = TempDirectory::create().value();
  OpenSegment segment = OpenSegment::allocate(other.path(), 1).value();
  const Entry entry{.term = 2, .bytes = "sixteen bytes..."};
  const BlockWrite write = segment.stage_entries(1, {&entry, 1});
  ASSERT_GT(::pwrite(write.fd, write.bytes.data(), write.bytes.size(), 0), 0);
  segment.commit_staged();
  const Path blocker = other.path() / "0000000000000001-0000000000000001";
  std::filesystem::create_directory(blocker);
  ASSERT_FALSE(std::move(segment).close());

  std::string bytes = read_file(other.path() / "open-1").value();
  bytes[33] ^= 1;  // in the term of the entry
  EXPECT_TRUE(decode_segment(std::move(bytes)).corrupt);
}

TEST_F(FileLogStorageTest, ReadsAClosedSegmentThatStillHasItsZeros) {
  append({2});
  const auto before = terms();
  std::filesystem::resize_file(directory.path() / "0000000000000002-0000000000000002", kSegmentBytes);
  EXPECT_EQ(terms(), before);
}

TEST_F(FileLogStorageTest, AcceptsAGapOnlyIfTheSnapshotCoversIt) {
  append({2});
  ASSERT_TRUE(reopen());
  append({3});
  ASSERT_TRUE(reopen());
  std::filesystem::remove(directory.path() / "0000000000000002-0000000000000002");
  expect_refused(HasReason("raft_log_missing_segment", {{"entry", 3}}));
  ASSERT_TRUE(write_snapshot_record(directory.path(), {.metadata = make_metadata(2, 2)}));
  EXPECT_THAT(terms(), ElementsAre(3));
}

TEST_F(FileLogStorageTest, RefusesALogWithoutItsVote) {
  std::filesystem::remove(directory.path() / "vote");
  expect_refused(HasReason("raft_log_missing_vote"));
}

TEST_F(FileLogStorageTest, NoticesAFlippedBitInEveryByteOfEveryFile) {
  append({2, 2});
  ASSERT_TRUE(files->save_snapshot(make_metadata(2, 2), "reference", 1));
  files.reset();
  for (const char* name : {"vote", "snapshot", "0000000000000002-0000000000000003"}) {
    const std::string intact = read_file(directory.path() / name).value();
    for (std::size_t at = 0; at < intact.size(); ++at) {
      std::string corrupt = intact;
      corrupt[at] = static_cast<char>(corrupt[at] ^ 1 << at % 8);
      std::ofstream(directory.path() / name, std::ios::binary) << corrupt;
      expect_refused(HasSubstr(name));
    }
    std::ofstream(directory.path() / name, std::ios::binary) << intact;
  }
  EXPECT_THAT(terms(), ElementsAre(2, 2));
}

}  // namespace
}  // namespace cc::consensus
