// The small, checksummed files beside the segments: the term and vote, and the latest snapshot's record. All functions
// block. Writes are durable on return. Reads return nullopt for a missing file, and fail with `corruption` on a
// checksum mismatch.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/storage/entry.h"

namespace cc::consensus {

struct Vote {
  Term term = 0;
  MemberId voted_for = 0;  // 0 if the node has not voted in this term.
};
Result<std::optional<Vote>> read_vote(const Path& directory);
// Overwrites the file in place. On most file systems that needs no free space, so a node with a full disk can still
// vote.
Result<> write_vote(const Path& directory, const Vote& vote);

struct SnapshotRecord {
  SnapshotMetadata metadata;
  std::string encoded_reference;  // SnapshotReference::encode()
};
Result<std::optional<SnapshotRecord>> read_snapshot_record(const Path& directory);
Result<> write_snapshot_record(const Path& directory, const SnapshotRecord& record);

}  // namespace cc::consensus
