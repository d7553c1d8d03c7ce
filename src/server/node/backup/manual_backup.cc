#include "server/node/backup/manual_backup.h"

#include "server/node/backup/archive_backup.h"
#include "server/node/backup/backup_keys.h"
#include "server/node/backup/backup_scheduler.h"
#include "server/node/backup/complete_state.h"
#include "server/node/backup/errors.h"
#include "server/node/backup/key_recovery.h"

namespace cc::node {

Result<Path> find_state_file(const Settings& settings) {
  Path file = settings.state_file();
  std::error_code error;
  if (std::filesystem::exists(file, error)) return file;
  return fail(errors::DataDirectoryHasNoState{.directory = settings.data_dir.string()});
}

Result<ManualBackup> create_backup(const Settings& settings, const Path& destination, bool encrypt, const Clock& clock,
                                   const backup::ProgressCallback& on_progress,
                                   const backup::ProgressCallback& on_upload_progress) {
  TRY(const CompleteState complete, find_complete_state(settings));
  TRY(const backup::CreateBackupOptions source, make_backup_options(settings, complete.file, clock));
  TRY(const std::string key, encrypt ? load_encryption_key(settings) : std::string());
  if (encrypt && key.empty()) return fail(errors::BackupEncryptionNeedsKey{});
  TRY(const RecoveryPasswords passwords, find_recovery_passwords(settings, complete.file));
  const auto write_backup = [&]() -> Result<backup::CreateBackupResult> {
    if (!destination.empty()) return backup::create_backup(source, destination, key, clock.wall_time(), on_progress);
    TRY(const auto storage, open_backup_storage(settings));
    return backup::create_backup(source, storage, key, clock.wall_time(), on_progress, on_upload_progress);
  };
  TRY(const backup::CreateBackupResult created, write_backup());
  return ManualBackup{created, passwords.users};
}

}  // namespace cc::node
