// The order of the commits that a pipeline applies: docs/decisions/0100-a-pipeline-knows-its-commits.md.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"

namespace cc {

// How far back a pipeline's history is sent and stored. Commits that are further apart are ordered by their times.
inline constexpr std::size_t kMaxKnownCommits = 1000;

// Returns the part of a hash that identifies a commit among so many.
inline std::string abbreviate_commit(std::string_view hash) {
  constexpr std::size_t kDigits = 12;
  return std::string(hash.substr(0, kDigits));
}

// The latest commit that a pipeline has applied to a scope, or has tried to.
struct PipelineCommit {
  std::string pipeline{};  // As log::Command::pipeline.
  std::string scope{};     // "prod/" or "prod/shop/".
  // Empty if the caller may edit the whole scope, and otherwise a digest of what it may edit. Any caller can state a
  // pipeline's name, and must not hold up the applications of others with it.
  std::string reach{};
  std::string hash{};  // Abbreviated.
  Timestamp time{};    // The commit time, but never later than the run.
  // Its ancestors, and the commits that the pipeline applied before it. Abbreviated, with the latest first.
  std::vector<std::string> predecessors{};

  // Returns true if the history shows that `other` came first.
  bool follows(const PipelineCommit& other) const { return std::ranges::count(predecessors, other.hash) != 0; }
  // Returns true if applying this commit after `applied` would go back. The times count only if the history is silent.
  bool is_older_than(const PipelineCommit& applied) const {
    return hash != applied.hash && !follows(applied) && (applied.follows(*this) || time < applied.time);
  }
};

}  // namespace cc
