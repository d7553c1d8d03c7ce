// A backup: one file with a manifest and the whole state at one revision, as tar, compressed with Zstandard, and by
// default encrypted with the installation's key. Written and read in pieces of limited size.
//
// It contains only the state, and nothing specific to a node, a group or a log: it can be restored to a group of any
// size. It may include a dump of the history in the archive, as an opaque file that the caller creates and restores.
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

namespace cc::backup {

// "…/20261128T031500Z-r1042.ccbackup"
inline constexpr std::string_view kFileExtension = ".ccbackup";

struct CreateBackupOptions {
  Path state_file;   // the state.db of a running or stopped node
  Path scratch_dir;  // a directory on a disk with room for a copy of the state, and for the backup if it is uploaded
  NodeId node_id;
  // With an archive: returns its description for the manifest. If it creates a file under the name `dump`, that
  // becomes part of the backup. `state_copy` is the state in the backup. Its errors are returned by create_backup().
  std::function<Result<ArchiveSummary>(const Path& state_copy, const Path& dump)> dump_archive = {};
  std::stop_token stop =
      {};  // once it is requested, create_backup() ends early, with `unavailable`, and leaves no file
};
struct CreateBackupResult {
  Manifest manifest;
  FileRef file;
  std::uint64_t size_bytes = 0;
};
// Writes a new file, which gets its name when it is complete and synced: `destination`, or the manifest's name if
// `destination` is a directory. already_exists if that file exists. `encryption_key`: empty for an unencrypted backup.
Result<CreateBackupResult> create_backup(const CreateBackupOptions& options, const Path& destination,
                                         std::string_view encryption_key, Timestamp now,
                                         const ProgressCallback& on_progress = {});
// Creates it in a temporary directory, and uploads it to the storage under the manifest's name. `on_upload_progress`
// reports the progress of the upload.
Result<CreateBackupResult> create_backup(const CreateBackupOptions& options,
                                         const std::shared_ptr<Storage>& destination, std::string_view encryption_key,
                                         Timestamp now, const ProgressCallback& on_progress = {},
                                         const ProgressCallback& on_upload_progress = {});

// Reads only the manifest: damage in the rest of the file is not detected.
Result<Manifest> read_manifest(const FileRef& file, std::string_view encryption_key);

// Restores the state into the new file `state_file`. Reads the backup to its end, and deletes `state_file` again if any
// checksum is wrong. With a `dump`, writes the dump of the archive there: not_found if the backup has none.
Result<Manifest> extract_backup(const FileRef& file, std::string_view encryption_key, const Path& state_file,
                                const ProgressCallback& on_progress = {}, const Path& dump = {});
// Returns the error of extract_backup() for a backup without a dump. `backup_name`: the name of the backup, for the
// message.
Result<> require_archive_dump(const Manifest& manifest, const std::string& backup_name);
// Extracts only the dump of the archive.
Result<Manifest> extract_archive_dump(const FileRef& file, std::string_view encryption_key, const Path& dump_file,
                                      const ProgressCallback& on_progress = {});

// The configs in the backup whose keys begin with a prefix ("dev/shop/"), or with exactly that key, ordered by key.
// not_found if there are none.
Result<std::vector<ReleasePtr>> read_configs(const FileRef& file, std::string_view encryption_key,
                                             const std::string& address_prefix, const Path& scratch_dir,
                                             const ProgressCallback& on_progress = {});

// How thoroughly a backup is verified. Each level includes the previous one.
enum class VerifyLevel {
  checksums,  // reads the file to its end, and verifies the checksum of each part
  rows,       // also opens the state, reads every row, and verifies the checksum of each content and the counts in the
              // manifest
};
using DumpVerifier = std::function<Result<>(const Manifest& manifest, const Path& dump)>;
// With VerifyLevel::rows, `dump_verifier` is called with the dump of the archive, if the backup has one. An error from
// it is returned as an error of the backup. Ends early, with `unavailable`, once `stop` or that of the storage is
// requested.
Result<Manifest> verify_backup(const FileRef& file, std::string_view encryption_key, VerifyLevel level,
                               const Path& scratch_dir, const ProgressCallback& on_progress = {},
                               const DumpVerifier& dump_verifier = {}, const std::stop_token& stop = {});

}  // namespace cc::backup
