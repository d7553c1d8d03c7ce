#include "server/node/backup/first_restore.h"

#include <gtest/gtest.h>

#include "server/backup/local_storage.h"
#include "store/state/sqlite/restore.h"

namespace cc::node {
namespace {

backup::StoredBackup stored_backup(const std::string& name, Revision revision, const std::string& cluster = "a") {
  backup::Manifest manifest;
  manifest.contents.position.cluster_id = cluster;
  manifest.contents.position.revision = revision;
  return {.file = backup::file_at("/backups/" + name), .manifest = manifest};
}

backup::StoredBackup unreadable_backup(const std::string& name) {
  return {.file = backup::file_at("/backups/" + name), .error = "another key"};
}

std::string latest_or_reason(const std::vector<backup::StoredBackup>& all) {
  const auto latest = latest_backup(all);
  return latest ? latest->name : std::string(latest.error().reason);
}

TEST(FirstRestore, DoesNotGuessWhichBackupIsTheLatest) {
  EXPECT_EQ(latest_or_reason({stored_backup("3", 9), stored_backup("2", 5), unreadable_backup("1")}), "3");
  EXPECT_EQ(latest_or_reason({}), "no_backup_to_restore");
  EXPECT_EQ(latest_or_reason({unreadable_backup("4")}), "latest_backup_unreadable");
  EXPECT_EQ(latest_or_reason({stored_backup("3", 9), unreadable_backup("4")}), "latest_backup_unreadable");
  EXPECT_EQ(latest_or_reason({stored_backup("3", 9), stored_backup("4", 1, "b")}), "backups_of_several_clusters");
}

TEST(FirstRestore, RefusesABackupFromBeforeAnEarlierRestore) {
  backup::Manifest wanted;
  wanted.contents.position.cluster_id = "a";
  wanted.contents.position.revision = 5;
  EXPECT_TRUE(check_not_restored_since(wanted, {stored_backup("3", 9000)}));
  EXPECT_TRUE(check_not_restored_since(wanted, {stored_backup("3", 6 + state::kFarAbove, "b")}));
  EXPECT_FALSE(check_not_restored_since(wanted, {stored_backup("3", 6 + state::kFarAbove)}));
}

}  // namespace
}  // namespace cc::node
