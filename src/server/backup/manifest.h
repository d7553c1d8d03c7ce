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

// The version of the file format, which consists of manifest.json, state.db and optionally archive.dump. Readers reject
// newer versions.
inline constexpr std::int64_t kFormatVersion = 3;

// The archive in PostgreSQL, if one was configured.
struct ArchiveSummary {
  std::string hosts, database;  // as in the settings of the node
  std::uint16_t port = 0;
  std::string position_read_error;  // why its position could not be read; then the position is unknown
  Revision revision = 0;            // the archive was complete up to this revision
  std::uint64_t last_release_id = 0, last_audit_id = 0;  // of the latest rows
  std::uint64_t dump_bytes = 0;
  std::string dump_sha256;  // hex, of archive.dump; empty if the backup refers to the history without including it
  bool has_dump() const { return !dump_sha256.empty(); }
};

struct Manifest {
  std::int64_t format_version = kFormatVersion;
  std::string product_version;  // version of the program that created it
  Timestamp created_at{};
  NodeId node_id;
  state::StateSummary state_summary;  // without the position in the log
  std::uint64_t state_bytes = 0;
  std::string state_sha256;  // hex, of state.db
  std::optional<ArchiveSummary> archive;

  // Returns human-readable JSON. Its last member, "manifest_sha256", is the checksum of everything before it.
  std::string encode() const;
  // Fails with corruption if `text` is malformed or its checksum does not match, and with invalid_argument if its
  // format or schema is too new.
  static Result<Manifest> decode(std::string_view text);

  // Returns a name that sorts by time, such as "20261128T031500Z-r1042".
  std::string backup_name() const;
};

}  // namespace cc::backup
