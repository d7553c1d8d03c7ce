#include "server/node/backup/key_recovery.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "model/encrypted_content.h"
#include "server/backup/encrypted_file.h"
#include "server/backup/wrapped_key.h"
#include "server/identity/password.h"
#include "server/node/backup/backup_keys.h"
#include "server/node/backup/backup_lookup.h"
#include "server/node/backup/backup_scheduler.h"
#include "server/node/backup/errors.h"
#include "server/node/logger.h"
#include "store/encryption/keyring.h"
#include "store/state/sqlite/administrator_passwords.h"

namespace cc::node {
namespace {

// Each of them costs a request to the storage, and a hash for each secret that is tried.
constexpr std::size_t kMaxRecoveryCandidates = 32;

struct LockedBackup {
  std::string location, wrapped_key;
};

// Returns the named backup or, for kLatestBackup, the newest ones. They may have different recovery secrets.
Result<std::vector<backup::StorageFileRef>> list_recovery_candidates(const Settings& settings, const std::string& name,
                                                                     const std::stop_token& stop) {
  std::vector<backup::StorageFileRef> files;
  if (name != kLatestBackup) {
    TRY(backup::StorageFileRef named, find_backup(settings, name, SystemClock(), stop));
    files.push_back(std::move(named));
    return files;
  }
  TRY(const auto storage, open_backup_storage(settings, stop));
  TRY(auto stored, storage->list_files());
  std::ranges::sort(stored, std::greater{}, &backup::FileInfo::name);  // names begin with the time
  for (const backup::FileInfo& file : stored) {
    if (file.name.ends_with(backup::kFileExtension) && files.size() < kMaxRecoveryCandidates)
      files.push_back({.storage = storage, .name = file.name});
  }
  return files;
}

// Returns the candidates that carry their key, or none if the keys of the settings open one of the candidates.
Result<std::vector<LockedBackup>> find_locked_backups(const Settings& settings, const std::string& name,
                                                      const std::stop_token& stop) {
  TRY(const auto files, list_recovery_candidates(settings, name, stop));
  TRY(const auto keys, current_and_previous_keys(settings));
  std::vector<LockedBackup> locked;
  for (const backup::StorageFileRef& file : files) {
    bool needs_other_key = false;
    for (const std::string& key : keys) {
      const auto opened = backup::EncryptedFileReader::open(file, key);
      if (opened) return std::vector<LockedBackup>();
      const Code code = opened.error().code;
      if (code == Code::unavailable || code == Code::timeout) return fail(opened.error());
      needs_other_key = code == Code::invalid_argument;
    }
    if (!needs_other_key) continue;
    TRY(std::string wrapped_key, backup::EncryptedFileReader::read_wrapped_key(file));
    if (!wrapped_key.empty()) locked.push_back({.location = file.location(), .wrapped_key = std::move(wrapped_key)});
  }
  return locked;
}

Result<std::optional<std::string>> unwrap_any_key(const std::vector<LockedBackup>& backups, const std::string& secret) {
  for (const LockedBackup& locked : backups) {
    TRY(std::optional<std::string> key, backup::unwrap_key(locked.wrapped_key, secret));
    if (key) return key;
  }
  return std::optional<std::string>();
}

// The file need not exist any more.
std::string read_given_admin_password(const InitialAdminPassword& given) {
  if (given.file.empty()) return given.value;
  return std::string(trim(read_file(given.file).value_or("")));
}

// Returns nullopt if no secret was given.
Result<std::optional<std::string>> unwrap_with_given_secret(const Settings& settings,
                                                            const std::vector<LockedBackup>& backups,
                                                            const KeyRecoveryOptions& options) {
  std::string secret = settings.backup.recovery_secret;
  if (secret.empty()) {
    // This password was given for another purpose, so it is no error if it does not match.
    if (const std::string password = read_given_admin_password(settings.admin_password); !password.empty()) {
      TRY(std::optional<std::string> found, unwrap_any_key(backups, password));
      if (found) return found;
    }
    if (!options.ask_for_secret) return std::optional<std::string>();
    TRY(secret, options.ask_for_secret(backups.front().location));
  }
  TRY(std::optional<std::string> key, unwrap_any_key(backups, secret));
  if (!key) return fail(errors::RecoverySecretWrong{.backup = backups.front().location});
  return key;
}

}  // namespace

Result<RecoveryPasswords> find_recovery_passwords(const Settings& settings, const Path& state_file) {
  RecoveryPasswords found;
  if (!settings.backup.recovery_secret.empty() || generated_encryption_key_path(settings).empty() ||
      !settings.security.local_passwords)
    return found;
  TRY(const state::AdministratorPasswords stored, state::read_administrator_passwords(state_file));
  // An unencrypted backup needs no key, and the key of an observer decrypts no passwords.
  const auto keys = current_and_previous_keys(settings);
  if (!keys) return found;
  const auto keyring = encryption::Keyring::unwrap(stored.wrapped_keyring, *keys);
  if (!keyring) return found;
  for (const state::AdministratorPasswords::Entry& entry : stored.entries) {
    const auto hash = keyring->decrypt(password_encryption_context(entry.user), entry.encrypted_hash);
    if (!hash || !backup::can_wrap_with(hash->content)) continue;
    if (entry.user == "admin") return RecoveryPasswords{.users = {entry.user}, .hashes = {hash->content}};
    if (found.users.size() == backup::kMaxRecoverySecrets) continue;
    found.users.push_back(entry.user);
    found.hashes.push_back(hash->content);
  }
  return found;
}

Result<std::vector<std::string>> list_recovery_hashes(const Settings& settings, const Path& state_file) {
  if (!settings.backup.recovery_secret.empty()) {
    TRY(std::string hash, identity::hash_password(settings.backup.recovery_secret));
    return std::vector<std::string>{std::move(hash)};
  }
  TRY(RecoveryPasswords passwords, find_recovery_passwords(settings, state_file));
  return std::move(passwords.hashes);
}

void log_recovery_secret(const Settings& settings) {
  const Path key_file = generated_encryption_key_path(settings);
  if (key_file.empty() || !settings.backup.enabled || !settings.backup.recovery_secret.empty()) return;
  const auto passwords = find_recovery_passwords(settings, settings.state_file());
  if (!passwords) {
    kBackupLog.warn("cannot find the recovery secret of the backups", {{"reason", passwords.error()}});
  } else if (passwords->users.empty()) {
    kBackupLog.warn(
        "no administrator has a password, so only this machine can open its backups: set "
        "backup.recovery_secret_file",
        {{"key_file", key_file.string()}});
  } else {
    kBackupLog.info("without this machine, a backup is opened by the password that this user had when it was made",
                    {{"user", fmt::to_string(fmt::join(passwords->users, ","))}});
  }
}

Result<> recover_encryption_key(Settings& settings, const std::string& backup_name, const KeyRecoveryOptions& options) {
  TRY(const std::vector<LockedBackup> backups, find_locked_backups(settings, backup_name, options.stop));
  if (backups.empty()) return {};
  TRY(std::optional<std::string> key, unwrap_with_given_secret(settings, backups, options));
  if (!key) return {};
  if (options.is_for_restore && generated_encryption_key_path(settings).empty())
    return fail(errors::RecoveredKeyMustBeConfigured{.backup = backups.front().location});
  settings.security.encryption_key = *std::move(key);
  return {};
}

}  // namespace cc::node
