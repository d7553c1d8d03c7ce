// The schema of the archive (sql/archive/), and its position.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "archive/connection.h"
#include "base/result.h"
#include "model/types.h"
#include "state/feed/projection_feed.h"

namespace cc::archive {

// Creates or migrates the schema, in one transaction; several nodes may call it at the same time. unavailable if a
// newer version of the product has written it, or one before the first release.
Result<> migrate(Connection& connection);
// Whether migrate() would change something. Same errors as migrate().
Result<bool> needs_migration(Connection& connection);
// The current version, 0 if there is no schema. Same errors as migrate().
Result<std::uint64_t> schema_version(Connection& connection);

struct Position {
  std::string cluster_id;
  state::FeedPosition at;       // the archive is complete up to here
  state::FeedPosition written;  // the newest position ever: greater than `at` during a rebuild
  Revision revision = 0;        // complete up to this revision
  bool rebuilding() const { return at.release < written.release || at.audit < written.audit; }
};
// Nothing until a node has created the archive. unavailable if a version before the first release has written it.
Result<std::optional<Position>> read_position(Connection& connection);

}  // namespace cc::archive
