#include "server/backup/backup_catalog.h"

#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/backup/local_storage.h"

namespace cc::backup {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr Wall kNow{std::chrono::hours(24 * 1000)};
constexpr Revision kRevision = 1000;
using std::chrono::days;

// A verified backup. A newer revision has existed for this number of days.
StoredBackup good(int days_ago) {
  Manifest manifest;
  manifest.contents.position.revision = kRevision - static_cast<Revision>(days_ago);
  return {.file = {.name = std::to_string(days_ago)}, .manifest = manifest, .verified = kNow};
}
std::chrono::milliseconds age_of(Revision revision) {
  return days(kRevision - revision);
}
StoredBackup not_verified(int days_ago) {
  StoredBackup one = good(days_ago);
  one.verified.reset();
  return one;
}
StoredBackup not_readable(int days_ago) {
  return {.file = {.name = std::to_string(days_ago)}, .error = "damaged"};
}

std::vector<std::string> removed(const std::vector<StoredBackup>& all, std::size_t max_backups, int max_days) {
  std::vector<std::string> names;
  for (const StoredBackup& each : to_remove(all, {.max_backups = max_backups, .max_age = days(max_days)}, age_of))
    names.push_back(each.file.name);
  return names;
}

TEST(Retention, KeepsTheConfiguredNumber) {
  EXPECT_THAT(removed({good(0), good(1), good(2), good(3)}, 2, 100), ElementsAre("2", "3"));
  EXPECT_THAT(removed({good(0), good(1)}, 2, 100), IsEmpty());
}

TEST(Retention, KeepsOneExpiredBackupToCoverTheWholePeriod) {
  EXPECT_THAT(removed({good(1), good(25), good(35), good(40)}, 10, 30), ElementsAre("40"));
  EXPECT_THAT(removed({good(1), good(25)}, 10, 30), IsEmpty());
}

TEST(Retention, NeverDeletesTheLatestGoodBackup) {
  EXPECT_THAT(removed({good(400)}, 1, 30), IsEmpty());
  EXPECT_THAT(removed({not_verified(0), good(400)}, 1, 30), IsEmpty());
}

TEST(Retention, CountsOnlyGoodBackups) {
  EXPECT_THAT(removed({not_verified(0), not_readable(0), good(1), good(2), good(3)}, 2, 100), ElementsAre("3"));
}

TEST(Retention, DeletesBrokenBackupsOnceANewerOneIsGood) {
  EXPECT_THAT(removed({good(1), not_verified(2), good(3), not_readable(9)}, 7, 100), ElementsAre("9"));
  EXPECT_THAT(removed({not_verified(1), not_verified(2)}, 1, 1), IsEmpty()) << "it may be all there is";
}

TEST(Retention, KeepsAnUnverifiedBackupAsLongAsAGoodOne) {
  EXPECT_THAT(removed({good(1), not_verified(2), good(3), not_verified(4)}, 2, 100), ElementsAre("4"));
  EXPECT_THAT(removed({good(1), good(31), not_verified(32)}, 7, 30), ElementsAre("32"));
}

TEST(Retention, IgnoresForeignFiles) {
  StoredBackup theirs = not_readable(9);
  theirs.foreign = true;
  EXPECT_THAT(removed({good(1), theirs, not_readable(9)}, 7, 100), ElementsAre("9"));
}

StoredBackup of_timeline(int days_ago, const state::Timeline& timeline) {
  StoredBackup one = good(days_ago);
  one.manifest->contents.timeline = timeline;
  return one;
}

TEST(Retention, IgnoresBackupsOfOtherClustersOfCopiesAndOfTheOriginal) {
  const state::Timeline original{.id = "original"}, own{.id = "own", .earlier = {{"original", kNow}}},
      copy{.id = "copy", .earlier = {{"original", kNow}, {"own", kNow}}}, not_started{.earlier = own.earlier};
  std::vector<StoredBackup> all{of_timeline(0, copy), of_timeline(1, {.id = "another"}), of_timeline(2, own),
                                of_timeline(3, own),  of_timeline(4, not_started),       of_timeline(5, original),
                                not_readable(9)};
  leave_out_others(all, own);
  EXPECT_THAT(removed(all, 1, 100), ElementsAre("3", "4", "9"));
}

TEST(Folder, IsEmptyIfItDoesNotExist) {
  EXPECT_THAT(list(folder("/nowhere/at/all"), "").value(), IsEmpty());
}

TEST(Folder, ListsBackupsByNameAndReportsUnreadableOnes) {
  const TempDirectory there;
  std::ofstream(there.path() / "one.ccbackup") << "damaged";
  std::ofstream(there.path() / "two.ccbackup.unfinished") << "half";
  const auto all = list(folder(there.path()), "").value();
  ASSERT_EQ(all.size(), 1u);
  EXPECT_FALSE(all.front().good());
  EXPECT_FALSE(all.front().error.empty());
}

TEST(Folder, RemovesNotesWithoutABackup) {
  const TempDirectory there;
  for (const char* name :
       {"one.ccbackup", "one.ccbackup.verified", "two.ccbackup.verified", "two.ccbackup.restored", "x.verified"})
    std::ofstream(there.path() / name) << "text";
  const auto storage = folder(there.path());
  ASSERT_TRUE(tidy(*storage));
  std::vector<std::string> left;
  for (const StoredFile& each : storage->list().value())
    left.push_back(each.name);
  EXPECT_THAT(left, testing::UnorderedElementsAre("one.ccbackup", "one.ccbackup.verified", "x.verified"));
}

TEST(Folder, RemembersVerificationUntilTheBackupIsReplaced) {
  const TempDirectory there;
  const File file = file_at(there.path() / "one.ccbackup");
  EXPECT_EQ(note_verified(file, kNow).error().code, Code::not_found);
  ASSERT_TRUE(file.storage->put_text(file.name, "a backup that can be read"));
  ASSERT_TRUE(note_restored(file, kNow));
  EXPECT_EQ(list(file.storage, "").value().front().verified, kNow);
  EXPECT_EQ(list(file.storage, "").value().front().restored, kNow);
  ASSERT_TRUE(file.storage->put_text(file.name, "another"));
  EXPECT_FALSE(list(file.storage, "").value().front().verified);
}

TEST(Folder, IsReadInRanges) {
  const TempDirectory there;
  const auto storage = folder(there.path() / "made");
  std::ofstream(there.path() / "from") << "0123456789";
  ASSERT_TRUE(storage->put("file", there.path() / "from", {}));
  EXPECT_FALSE(std::filesystem::exists(there.path() / "from")) << "it was moved";
  EXPECT_EQ(storage->get("file", 0, 4), "0123");
  EXPECT_EQ(storage->get("file", 8, 4), "89");
  EXPECT_EQ(storage->get("file", 10, 4), "");
  EXPECT_EQ(storage->get("nothing", 0, 4).error().code, Code::not_found);
}

}  // namespace
}  // namespace cc::backup
