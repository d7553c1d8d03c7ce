// Dumps the archive to a file for backups, and restores it. No PostgreSQL tools are needed, and the format
// (dump_file.h) is independent of the server version. All functions block. They need no running node, and are safe
// while nodes write.
#pragma once

#include <memory>
#include <stop_token>
#include <string>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "model/types.h"
#include "server/archive/archive.h"
#include "store/state/feed/change_feed.h"

namespace cc::archive {

// The position of an archive, as reported by its primary.
struct ArchiveInfo {
  std::string primary_endpoint;  // "10.0.0.11:5432"
  std::string cluster_id;        // empty: no node has created an archive there
  Revision revision = 0;         // complete up to this revision
  state::FeedPosition position;
  bool has_rows = false;  // whether it has releases or audit records
};
Result<ArchiveInfo> read_archive_info(const ArchiveOptions& options, const Clock& clock);

// A consistent view of the archive. It holds a read-only transaction open on the primary until it is destroyed, so
// later changes are not in the dump. Not thread-safe.
class ArchiveSnapshot {
 public:
  // Fails with unavailable if there is no archive, or a newer version wrote it. `clock` must outlive the snapshot.
  static Result<ArchiveSnapshot> acquire(const ArchiveOptions& options, const Clock& clock);
  ~ArchiveSnapshot();
  ArchiveSnapshot(ArchiveSnapshot&&) noexcept;
  ArchiveSnapshot& operator=(ArchiveSnapshot&&) noexcept;

  const ArchiveInfo& info() const;

  // Writes all rows of the archive to the new file `path`. Fails with unavailable once `stop` is requested.
  Result<> write_dump(const Path& path, const std::stop_token& stop) const;

 private:
  struct Impl;
  explicit ArchiveSnapshot(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

struct DumpSource {
  Path file;
  std::string cluster_id;  // the archive in it must belong to this cluster
};

// Restores the dump into temporary tables on the primary and discards them, without changing or locking the archive.
// Fails with corruption if the dump is corrupt, and with permission_denied without the TEMPORARY privilege.
Result<> verify_dump(const ArchiveOptions& options, const DumpSource& dump, const Clock& clock,
                     const std::stop_token& stop);

// A previous archive that a restore has renamed. Both texts are empty if there was none.
struct RenamedArchive {
  std::string name;  // a schema, "config_center_before_1a2b3c4d", or tables, "config_center.before_1a2b3c4d_*"
  std::string drop_statement;  // the SQL statement that deletes it
};
struct RestoreResult {
  ArchiveInfo info;
  RenamedArchive previous_archive;
};
// Checks that the primary is reachable for restore_dump(). Fails with already_exists if it has a non-empty archive and
// `replace_existing` is false.
Result<ArchiveInfo> check_restore_preconditions(const ArchiveOptions& options, bool replace_existing,
                                                const Clock& clock);
// Restores the archive atomically. With `replace_existing`, an existing archive is renamed rather than deleted. Running
// nodes wait, and then continue from the restored position.
Result<RestoreResult> restore_dump(const ArchiveOptions& options, const DumpSource& dump, bool replace_existing,
                                   const Clock& clock);

}  // namespace cc::archive
