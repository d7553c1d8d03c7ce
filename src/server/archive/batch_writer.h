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
  // Writes one batch in one transaction, which also moves the position from `expected_position` to the end of the
  // batch. Returns the new position. Returns nothing, and changes nothing, if the position is not `expected_position`
  // because another node has written. Throws.
  std::optional<ArchivePosition> write(Connection& connection, const ArchivePosition& expected_position,
                                       const state::FeedBatch& batch);

 private:
  void ensure_partitions(Connection& connection, const std::vector<AuditRecord>& audit_records);

  std::set<std::string> known_partitions_;  // known to exist
};

}  // namespace cc::archive
