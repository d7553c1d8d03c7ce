// The small files beside the segments: term and vote, and the latest snapshot. Each has a checksum. All functions
// block, and what they write is on disk when they return.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/storage/entry.h"

namespace cc::consensus {

struct Vote {
  Term term = 0;
  MemberId voted_for = 0;  // 0: none in this term
};
Result<std::optional<Vote>> read_vote(const Path& directory);
// Overwrites the file, so that on most file systems a node with a full disk can still elect a leader.
Result<> write_vote(const Path& directory, const Vote& vote);

struct SnapshotRecord {
  SnapshotMetadata metadata;
  std::string reference;  // SnapshotReference::encode()
};
Result<std::optional<SnapshotRecord>> read_snapshot_record(const Path& directory);
Result<> write_snapshot_record(const Path& directory, const SnapshotRecord& record);

}  // namespace cc::consensus
