// A backup is a single file with a manifest and the whole state at one revision. It is a Zstandard-compressed tar, by
// default encrypted with the installation's key, and is streamed in bounded chunks. All functions block.
//
// It contains nothing specific to a node, the membership or the log, so it can be restored to a cluster of any size. It
// may include a dump of the archive, as an opaque file that the caller creates and restores.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "model/node_id.h"
#include "model/types.h"
#include "server/backup/manifest.h"
#include "server/backup/storage.h"
#include "store/state/sqlite/used_features.h"

namespace cc::backup {

// A complete file name looks like "20261128T031500Z-r1042.ccbackup".
inline constexpr std::string_view kFileExtension = ".ccbackup";

struct CreateBackupOptions {
  Path state_file;   // the state.db of a running or stopped node
  Path scratch_dir;  // needs space for a copy of the state, and for the backup if it is uploaded
  NodeId node_id;
  // Set if there is an archive. Returns its summary for the manifest, and may create the file `dump` to have it
  // included. `state_copy` is the state being backed up. An error aborts create_backup().
  std::function<Result<ArchiveSummary>(const Path& state_copy, const Path& dump)> write_archive_dump = {};
  // An encrypted backup carries its key, wrapped for the secrets with these hashes; see wrap_key().
  std::vector<std::string> recovery_hashes = {};
  // A stop request makes create_backup() fail with unavailable and leave no file behind.
  std::stop_token stop = {};
};
struct CreateBackupResult {
  Manifest manifest;
  StorageFileRef file;
  std::uint64_t size_bytes = 0;
};
// Writes a backup to `destination` or, if that is a directory, to a file in it named after the manifest. The file
// appears only once it is complete and synced. Fails with already_exists if it exists. An empty `encryption_key`
// disables encryption.
Result<CreateBackupResult> create_backup(const CreateBackupOptions& options, const Path& destination,
                                         std::string_view encryption_key, Timestamp now,
                                         const ProgressCallback& on_progress = {});
// Writes a backup to the scratch directory, and uploads it under the manifest's name.
Result<CreateBackupResult> create_backup(const CreateBackupOptions& options,
                                         const std::shared_ptr<Storage>& destination, std::string_view encryption_key,
                                         Timestamp now, const ProgressCallback& on_progress = {},
                                         const ProgressCallback& on_upload_progress = {});

// Reads only the manifest, so corruption in the rest of the file goes undetected.
Result<Manifest> read_manifest(const StorageFileRef& file, std::string_view encryption_key);

// Extracts the state into the new file `state_file`. Reads the whole backup, and deletes the file if a checksum does
// not match. If `archive_dump_file` is set, also extracts the archive dump there, or fails with not_found if there is
// none.
Result<Manifest> extract_backup(const StorageFileRef& file, std::string_view encryption_key, const Path& state_file,
                                const ProgressCallback& on_progress = {}, const Path& archive_dump_file = {});
// Fails with not_found unless the backup includes an archive dump. `backup_name` is used in the message.
Result<> require_archive_dump(const Manifest& manifest, const std::string& backup_name);
// Extracts only the dump of the archive.
Result<Manifest> extract_archive_dump(const StorageFileRef& file, std::string_view encryption_key,
                                      const Path& dump_file, const ProgressCallback& on_progress = {});

// What the check before an upgrade looks at.
struct UpgradeInventory {
  std::vector<ReleasePtr> releases;   // ordered by address
  bool are_secrets_decrypted = true;  // false if the key is not that of the backup's keyring
  std::vector<state::UsedFeature> features;
};
Result<UpgradeInventory> read_upgrade_inventory(const StorageFileRef& file, std::string_view encryption_key,
                                                const Path& scratch_dir, const ProgressCallback& on_progress = {});

// How thoroughly a backup is verified. Each level includes the previous one.
enum class VerifyLevel {
  checksums,  // reads the file to its end, and verifies the checksum of each part
  rows,       // also opens the state, reads every row, and verifies the checksum of each content and the counts in the
              // manifest, and loads the state as a node does
};
using ArchiveDumpVerifier = std::function<Result<>(const Manifest& manifest, const Path& dump)>;
// Verifies the backup and returns its manifest. At VerifyLevel::rows, also passes the archive dump, if any, to
// `dump_verifier` and propagates its error. Fails with unavailable once `stop` or the storage's stop token is
// triggered.
Result<Manifest> verify_backup(const StorageFileRef& file, std::string_view encryption_key, VerifyLevel level,
                               const Path& scratch_dir, const ProgressCallback& on_progress = {},
                               const ArchiveDumpVerifier& dump_verifier = {}, const std::stop_token& stop = {});

}  // namespace cc::backup
