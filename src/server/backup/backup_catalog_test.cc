#include "server/backup/backup_catalog.h"

#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/backup/local_storage.h"

namespace cc::backup {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr Timestamp kNow{std::chrono::hours(24 * 1000)};
constexpr Revision kRevision = 1000;
using std::chrono::days;

// A verified backup. A newer revision has existed for this number of days.
StoredBackup make_verified(int days_ago) {
  Manifest manifest;
  manifest.state_summary.position.revision = kRevision - static_cast<Revision>(days_ago);
  return {.file = {.name = std::to_string(days_ago)}, .manifest = manifest, .verified_at = kNow};
}
std::chrono::milliseconds revision_age(Revision revision) {
  return days(kRevision - revision);
}
StoredBackup not_verified(int days_ago) {
  StoredBackup stored = make_verified(days_ago);
  stored.verified_at.reset();
  return stored;
}
StoredBackup make_unreadable(int days_ago) {
  return {.file = {.name = std::to_string(days_ago)}, .read_error = "damaged"};
}

std::vector<std::string> removed(const std::vector<StoredBackup>& all, std::size_t max_backups, int max_days) {
  std::vector<std::string> names;
  for (const StoredBackup& entry :
       select_expired_backups(all, {.max_backups = max_backups, .max_age = days(max_days)}, revision_age))
    names.push_back(entry.file.name);
  return names;
}

TEST(Retention, KeepsTheConfiguredNumber) {
  EXPECT_THAT(removed({make_verified(0), make_verified(1), make_verified(2), make_verified(3)}, 2, 100),
              ElementsAre("2", "3"));
  EXPECT_THAT(removed({make_verified(0), make_verified(1)}, 2, 100), IsEmpty());
}

TEST(Retention, KeepsOneExpiredBackupToCoverTheWholePeriod) {
  EXPECT_THAT(removed({make_verified(1), make_verified(25), make_verified(35), make_verified(40)}, 10, 30),
              ElementsAre("40"));
  EXPECT_THAT(removed({make_verified(1), make_verified(25)}, 10, 30), IsEmpty());
}

TEST(Retention, KeepsTheLatestArchiveWhileNewerBackupsCannotReadIt) {
  const auto with_archive = [](int days_ago, bool is_readable) {
    StoredBackup stored = make_verified(days_ago);
    ArchiveSummary& history = stored.manifest->archive.emplace();
    (is_readable ? history.dump_sha256 : history.position_read_error) = "set";
    return stored;
  };
  EXPECT_THAT(
      removed({with_archive(0, false), with_archive(1, false), with_archive(2, true), with_archive(3, true)}, 1, 100),
      ElementsAre("1", "3"));
  EXPECT_THAT(removed({with_archive(0, true), with_archive(1, true)}, 1, 100), ElementsAre("1"));
  EXPECT_THAT(removed({make_verified(0), with_archive(1, true)}, 1, 100), ElementsAre("1"));
}

TEST(Retention, NeverDeletesTheLatestGoodBackup) {
  EXPECT_THAT(removed({make_verified(400)}, 1, 30), IsEmpty());
  EXPECT_THAT(removed({not_verified(0), make_verified(400)}, 1, 30), IsEmpty());
}

TEST(Retention, CountsOnlyGoodBackups) {
  EXPECT_THAT(
      removed({not_verified(0), make_unreadable(0), make_verified(1), make_verified(2), make_verified(3)}, 2, 100),
      ElementsAre("3"));
}

TEST(Retention, DeletesBrokenBackupsOnceANewerOneIsGood) {
  EXPECT_THAT(removed({make_verified(1), not_verified(2), make_verified(3), make_unreadable(9)}, 7, 100),
              ElementsAre("9"));
  EXPECT_THAT(removed({not_verified(1), not_verified(2)}, 1, 1), IsEmpty()) << "it may be all there is";
}

TEST(Retention, KeepsAnUnverifiedBackupAsLongAsAGoodOne) {
  EXPECT_THAT(removed({make_verified(1), not_verified(2), make_verified(3), not_verified(4)}, 2, 100),
              ElementsAre("4"));
  EXPECT_THAT(removed({make_verified(1), make_verified(31), not_verified(32)}, 7, 30), ElementsAre("32"));
}

TEST(Retention, IgnoresForeignFiles) {
  StoredBackup foreign = make_unreadable(9);
  foreign.is_incompatible = true;
  EXPECT_THAT(removed({make_verified(1), foreign, make_unreadable(9)}, 7, 100), ElementsAre("9"));
}

StoredBackup make_timeline_backup(int days_ago, const state::Timeline& timeline) {
  StoredBackup stored = make_verified(days_ago);
  stored.manifest->state_summary.timeline = timeline;
  return stored;
}

TEST(Retention, IgnoresBackupsOfOtherClustersOfCopiesAndOfTheOriginal) {
  const state::Timeline original{.id = "original"}, own{.id = "own", .ancestors = {{"original", kNow}}},
      copy{.id = "copy", .ancestors = {{"original", kNow}, {"own", kNow}}}, not_started{.ancestors = own.ancestors};
  std::vector<StoredBackup> all{make_timeline_backup(0, copy),
                                make_timeline_backup(1, {.id = "another"}),
                                make_timeline_backup(2, own),
                                make_timeline_backup(3, own),
                                make_timeline_backup(4, not_started),
                                make_timeline_backup(5, original),
                                make_unreadable(9)};
  filter_by_timeline(all, own);
  EXPECT_THAT(removed(all, 1, 100), ElementsAre("3", "4", "9"));
}

TEST(Folder, IsEmptyIfItDoesNotExist) {
  EXPECT_THAT(list_backups(make_local_storage("/nowhere/at/all"), "").value(), IsEmpty());
}

TEST(Folder, ListsBackupsByNameAndReportsUnreadableOnes) {
  const TempDirectory temp;
  std::ofstream(temp.path() / "one.ccbackup") << "damaged";
  std::ofstream(temp.path() / "two.ccbackup.unfinished") << "half";
  const auto all = list_backups(make_local_storage(temp.path()), "").value();
  ASSERT_EQ(all.size(), 1u);
  EXPECT_FALSE(all.front().is_verified());
  EXPECT_FALSE(all.front().read_error.empty());
}

TEST(Folder, RemovesNotesWithoutABackup) {
  const TempDirectory temp;
  for (const char* name :
       {"one.ccbackup", "one.ccbackup.verified", "two.ccbackup.verified", "two.ccbackup.restored", "x.verified"})
    std::ofstream(temp.path() / name) << "text";
  const auto storage = make_local_storage(temp.path());
  ASSERT_TRUE(remove_orphaned_files(*storage));
  std::vector<std::string> left;
  for (const FileInfo& entry : storage->list_files().value())
    left.push_back(entry.name);
  EXPECT_THAT(left, testing::UnorderedElementsAre("one.ccbackup", "one.ccbackup.verified", "x.verified"));
}

TEST(Folder, RemembersVerificationUntilTheBackupIsReplaced) {
  const TempDirectory temp;
  const StorageFileRef file = make_local_file_ref(temp.path() / "one.ccbackup");
  EXPECT_EQ(mark_verified(file, kNow).error().code, Code::not_found);
  ASSERT_TRUE(file.storage->put_text(file.name, "a backup that can be read"));
  ASSERT_TRUE(mark_restore_tested(file, kNow));
  EXPECT_EQ(list_backups(file.storage, "").value().front().verified_at, kNow);
  EXPECT_EQ(list_backups(file.storage, "").value().front().restore_tested_at, kNow);
  ASSERT_TRUE(file.storage->put_text(file.name, "another"));
  EXPECT_FALSE(list_backups(file.storage, "").value().front().verified_at);
}

TEST(Folder, IsReadInRanges) {
  const TempDirectory temp;
  const auto storage = make_local_storage(temp.path() / "made");
  std::ofstream(temp.path() / "from") << "0123456789";
  ASSERT_TRUE(storage->put_file("file", temp.path() / "from", {}));
  EXPECT_FALSE(std::filesystem::exists(temp.path() / "from")) << "it was moved";
  EXPECT_EQ(storage->read_range("file", 0, 4), "0123");
  EXPECT_EQ(storage->read_range("file", 8, 4), "89");
  EXPECT_EQ(storage->read_range("file", 10, 4), "");
  EXPECT_EQ(storage->read_range("nothing", 0, 4).error().code, Code::not_found);
}

}  // namespace
}  // namespace cc::backup
