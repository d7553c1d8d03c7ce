// Writes the archive to a file, and restores it: for backups. It needs no program of PostgreSQL, and the file is the
// same for all versions of the server (dump_file.h). Blocks; needs no running node, and can be used while nodes write.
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

// A snapshot of the archive, held until it is dumped or discarded: later changes are not in the dump.
class ArchiveSnapshot {
 public:
  // unavailable if there is no archive, or a newer version has written it. `clock` must outlive the snapshot.
  static Result<ArchiveSnapshot> acquire(const ArchiveOptions& options, const Clock& clock);
  ~ArchiveSnapshot();
  ArchiveSnapshot(ArchiveSnapshot&&) noexcept;
  ArchiveSnapshot& operator=(ArchiveSnapshot&&) noexcept;

  const ArchiveInfo& info() const;

  // Creates the file `path` with all rows of the archive's tables. unavailable once `stop` is requested.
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

// Restores the dump into temporary tables on the primary, and discards them. It neither changes nor locks the archive.
// corruption if the dump is corrupt; permission_denied without the privilege TEMPORARY on the database.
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
// Checks the conditions of restore_dump(): the database, and no existing archive unless `replace_existing` is set
// (already_exists).
Result<ArchiveInfo> check_restore_preconditions(const ArchiveOptions& options, bool replace_existing,
                                                const Clock& clock);
// Restores the archive in one transaction: completely, or the database is unchanged. With `replace_existing`, an
// existing archive is renamed, not deleted. Nodes may be running: they wait, and continue from the restored position.
Result<RestoreResult> restore_dump(const ArchiveOptions& options, const DumpSource& dump, bool replace_existing,
                                   const Clock& clock);

}  // namespace cc::archive
