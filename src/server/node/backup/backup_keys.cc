#include "server/node/backup/backup_keys.h"

#include <algorithm>

#include "base/crypto/crypto.h"
#include "base/system/file.h"
#include "base/text/text.h"

namespace cc::node {

Result<std::string> load_encryption_key(Settings settings) {
  if (!settings.security.encryption_key.empty()) return settings.security.encryption_key;
  std::error_code error;
  const bool is_generated = settings.raft.secret.empty();
  if (is_generated &&
      (settings.is_production() || !std::filesystem::exists(settings.data_dir / "secrets" / "encryption_key", error)))
    return std::string();
  TRYV(generate_missing_secrets(settings));
  return settings.security.encryption_key;
}

Result<std::string> find_backup_encryption_key(const Settings& settings, const backup::StorageFileRef& backup) {
  TRY(const auto keys, current_and_previous_keys(settings));
  if (keys.size() == 1) return keys.front();
  for (const std::string& key : keys) {
    const auto manifest = backup::read_manifest(backup, key);
    if (manifest || manifest.error().code != Code::invalid_argument) return key;
  }
  return keys.front();
}

Path generated_encryption_key_path(const Settings& settings) {
  const bool is_configured =
      settings.origin_by_setting.at("security.encryption_key") != "default" || !settings.raft.secret.empty();
  return is_configured || settings.is_production() ? Path() : settings.data_dir / "secrets" / "encryption_key";
}

Result<> persist_encryption_key(const Settings& settings) {
  const Path file = settings.data_dir / "secrets" / "encryption_key";
  const std::string& key = settings.security.encryption_key;
  if (!settings.vault.url.empty()) return {};  // the key must not be on a disk
  if (key.empty() || settings.is_production() || !settings.raft.secret.empty()) return {};
  const auto existing = read_file(file);
  if (!existing && existing.error().code != Code::not_found) return fail(existing.error());
  if (existing) {
    if (std::ranges::count(encryption_keys(settings), std::string(trim(*existing))) > 0) return {};
    // The data that the restore moves aside, and their backups, still need this key.
    TRYV(write_file(file.string() + ".before-restore-" + random_id(), *existing, 0600));
  }
  TRYV(make_directories(file.parent_path(), 0700));
  return write_file(file, key + "\n", 0600);
}

Result<std::vector<std::string>> current_and_previous_keys(Settings settings) {
  TRY(settings.security.encryption_key, load_encryption_key(settings));
  return encryption_keys(settings);
}

}  // namespace cc::node
