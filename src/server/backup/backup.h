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
inline constexpr std::string_view kEnding = ".ccbackup";

struct Source {
  Path state;    // the state.db of a running or stopped node
  Path scratch;  // a folder on a disk with room for a copy of the state, and for the backup if it is uploaded
  NodeId node_id;
  // With an archive: returns its description for the manifest. If it creates a file under the name `dump`, that
  // becomes part of the backup. `copy` is the state in the backup. Its errors are returned by create().
  std::function<Result<History>(const Path& copy, const Path& dump)> history = {};
  std::stop_token stop = {};  // once it is requested, create() ends early, with `unavailable`, and leaves no file
};
struct Created {
  Manifest manifest;
  File file;
  std::uint64_t bytes = 0;
};
// Writes a new file, which gets its name when it is complete and synced: `to`, or the manifest's name if `to` is a
// folder. already_exists if that file exists. `key`: empty for an unencrypted backup.
Result<Created> create(const Source& source, const Path& to, std::string_view key, Wall now,
                       const Progress& progress = {});
// Creates it in a temporary folder, and uploads it to the storage under the manifest's name. `uploading` reports the
// progress of the upload.
Result<Created> create(const Source& source, const std::shared_ptr<Storage>& to, std::string_view key, Wall now,
                       const Progress& progress = {}, const Progress& uploading = {});

// Reads only the manifest: damage in the rest of the file is not detected.
Result<Manifest> manifest_of(const File& file, std::string_view key);

// Restores the state into the new file `to`. Reads the backup to its end, and deletes `to` again if any checksum is
// wrong. With a `dump`, writes the dump of the archive there: not_found if the backup has none.
Result<Manifest> extract(const File& file, std::string_view key, const Path& to, const Progress& progress = {},
                         const Path& dump = {});
// Returns the error of extract() for a backup without a dump. `name`: the name of the backup, for the message.
Result<> must_have_dump(const Manifest& manifest, const std::string& name);
// Extracts only the dump of the archive.
Result<Manifest> extract_dump(const File& file, std::string_view key, const Path& dump, const Progress& progress = {});

// The configs in the backup whose keys begin with a prefix ("dev/shop/"), or with exactly that key, ordered by key.
// not_found if there are none.
Result<std::vector<ReleasePtr>> configs_in(const File& file, std::string_view key, const std::string& prefix,
                                           const Path& scratch, const Progress& progress = {});

// How thoroughly a backup is verified. Each level includes the previous one.
enum class Level {
  checksums,  // reads the file to its end, and verifies the checksum of each part
  rows,       // also opens the state, reads every row, and verifies the checksum of each content and the counts in the
              // manifest
};
using CheckDump = std::function<Result<>(const Manifest& manifest, const Path& dump)>;
// With Level::rows, `check_dump` is called with the dump of the archive, if the backup has one. An error from it is
// returned as an error of the backup. Ends early, with `unavailable`, once `stop` or that of the storage is requested.
Result<Manifest> verify(const File& file, std::string_view key, Level level, const Path& scratch,
                        const Progress& progress = {}, const CheckDump& check_dump = {},
                        const std::stop_token& stop = {});

}  // namespace cc::backup
