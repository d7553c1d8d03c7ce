// Writes one batch of the feed into the archive.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "server/archive/connection.h"
#include "server/archive/schema.h"
#include "store/state/feed/change_feed.h"

namespace cc::archive {

class BatchWriter {
 public:
  // Writes the batch and advances the position in one transaction, and returns the new position. Returns nullopt
  // without changing anything if another node has moved the position from `expected_position`. Throws on database
  // errors.
  std::optional<ArchivePosition> write(Connection& connection, const ArchivePosition& expected_position,
                                       const state::FeedBatch& batch);

 private:
  void ensure_partitions(Connection& connection, const std::vector<AuditRecord>& audit_records);

  std::set<std::string> known_partitions_;  // known to exist
};

}  // namespace cc::archive
