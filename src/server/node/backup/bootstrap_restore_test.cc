#include "server/node/backup/bootstrap_restore.h"

#include <gtest/gtest.h>

#include "server/backup/local_storage.h"
#include "server/node/backup/backup_lookup.h"

namespace cc::node {
namespace {

// Its name is the hour at which it was made.
backup::StoredBackup stored_backup(int hour, const state::Timeline& timeline = {.id = "original"}) {
  backup::Manifest manifest;
  manifest.created_at = Timestamp(std::chrono::hours(hour));
  manifest.state_summary.timeline = timeline;
  return {.file = backup::make_local_file_ref("/backups/" + std::to_string(hour)), .manifest = manifest};
}

state::Timeline restored_at(int hour, const std::string& id = "restored") {
  return {.id = id, .ancestors = {{.id = "original", .ended_at = Timestamp(std::chrono::hours(hour))}}};
}

backup::StoredBackup unreadable_backup(const std::string& name) {
  return {.file = backup::make_local_file_ref("/backups/" + name), .read_error = "another key"};
}

std::string latest_or_reason(const std::vector<backup::StoredBackup>& backups) {
  const auto latest = select_latest_backup(backups);
  return latest ? latest->name : std::string(latest.error().reason);
}

TEST(FirstRestore, DoesNotGuessWhichBackupIsTheLatest) {
  EXPECT_EQ(latest_or_reason({stored_backup(3), stored_backup(2), unreadable_backup("1")}), "3");
  EXPECT_EQ(latest_or_reason({}), "no_backup_to_restore");
  EXPECT_EQ(latest_or_reason({unreadable_backup("4")}), "latest_backup_unreadable");
  EXPECT_EQ(latest_or_reason({stored_backup(3), unreadable_backup("4")}), "latest_backup_unreadable");
  EXPECT_EQ(latest_or_reason({stored_backup(3), stored_backup(4, {.id = "another"})}), "backups_of_several_clusters");
}

TEST(FirstRestore, TakesTheBackupOfARestoredClusterOnlyIfNoOtherHasGoneOn) {
  const auto restored = stored_backup(4, restored_at(3));
  EXPECT_EQ(latest_or_reason({restored, stored_backup(2), stored_backup(1)}), "4");
  EXPECT_EQ(latest_or_reason({stored_backup(2), restored}), "4") << "also with lower revisions";
  EXPECT_EQ(latest_or_reason({restored, stored_backup(5), stored_backup(1)}), "backups_of_several_clusters");
  EXPECT_EQ(latest_or_reason({restored, stored_backup(6, restored_at(5, "again"))}), "backups_of_several_clusters");
}

TEST(FirstRestore, CountsABackupOfANodeThatWasNotStartedAsTheOneThatWasRestored) {
  const auto not_started = stored_backup(3, restored_at(1, ""));
  EXPECT_EQ(latest_or_reason({not_started, stored_backup(2), stored_backup(1)}), "2");
  EXPECT_EQ(latest_or_reason({not_started, stored_backup(5, restored_at(4)), stored_backup(1)}), "5");
}

TEST(FirstRestore, RefusesABackupFromBeforeAnEarlierRestore) {
  const backup::Manifest requested = *stored_backup(2).manifest;
  EXPECT_TRUE(check_backup_not_superseded(requested, {stored_backup(3)}));
  EXPECT_TRUE(check_backup_not_superseded(requested, {stored_backup(3, {.id = "another"})}));
  EXPECT_TRUE(check_backup_not_superseded(requested, {stored_backup(3, restored_at(1))})) << "that is a copy";
  EXPECT_FALSE(check_backup_not_superseded(requested, {stored_backup(4, restored_at(3))}));
  EXPECT_TRUE(check_backup_not_superseded(requested, {stored_backup(4, restored_at(3)), stored_backup(5)}))
      << "the original has gone on after a drill, so `latest` asks for a name";
}

}  // namespace
}  // namespace cc::node
