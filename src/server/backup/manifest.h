// The description of a backup: its first entry, manifest.json.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "model/node_id.h"
#include "model/types.h"
#include "store/state/sqlite/inspect_file.h"

namespace cc::backup {

// The format of the file: manifest.json, state.db, and archive.dump if the history is included. A reader refuses a
// newer format.
inline constexpr std::int64_t kFormatVersion = 3;

// The archive in PostgreSQL, if one was configured.
struct ArchiveSummary {
  std::string hosts, database;  // as in the settings of the node
  std::uint16_t port = 0;
  std::string error;      // why its position could not be read; then the position is unknown
  Revision revision = 0;  // the archive was complete up to this revision
  std::uint64_t last_release_id = 0, last_audit_id = 0;  // the numbers of the latest rows
  std::uint64_t dump_bytes = 0;
  std::string dump_sha256;  // hex, of archive.dump; empty if the backup refers to the history without including it
  bool has_dump() const { return !dump_sha256.empty(); }
};

struct Manifest {
  std::int64_t format_version = kFormatVersion;
  std::string product_version;  // version of the program that created it
  Timestamp created_at{};       // time of creation
  NodeId node_id;
  state::StateSummary state_summary;  // without the position in the log
  std::uint64_t state_bytes = 0;
  std::string state_sha256;  // hex, of state.db
  std::optional<ArchiveSummary> archive;

  // Readable JSON. The last member, "manifest_sha256", is the checksum of everything before it.
  std::string encode() const;
  // corruption if the text was not written by encode() or its checksum is wrong; invalid_argument, with what to do,
  // if it has a newer format or schema.
  static Result<Manifest> decode(std::string_view text);

  // "20261128T031500Z-r1042": sorts by time.
  std::string backup_name() const;
};

}  // namespace cc::backup
