// The progress of the archive, as the leader reported it to the state of every node.
#pragma once

#include <cstdint>
#include <limits>

namespace cc::state {

struct ArchiveProgress {
  bool enabled = false;
  std::uint64_t last_release_id = 0, last_audit_id = 0;
  // These return the highest ID that may be purged. Without an archive there is no limit.
  std::uint64_t max_purgeable_release_id() const { return enabled ? last_release_id : kMaxRowId; }
  std::uint64_t max_purgeable_audit_id() const { return enabled ? last_audit_id : kMaxRowId; }

  bool operator==(const ArchiveProgress&) const = default;

  static constexpr std::uint64_t kMaxRowId = std::numeric_limits<std::int64_t>::max();
};

}  // namespace cc::state
