// Rotates a secret that all nodes share, while they run. Each phase is deployed to all nodes before the next starts:
//
//   phase        files in the secrets directory    nodes use   and also accept
//   staged       NAME, NAME.next                   old secret  new secret
//   switched     NAME, NAME.previous               new secret  old secret
//   overlapping  NAME, NAME.previous, NAME.until   new secret  old secret, until its tokens have expired
//   none         NAME                              new secret
//
// Nodes in adjacent phases accept each other, and the files are the entire state. An interrupted rotation therefore
// resumes by deploying its current phase.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"

namespace cc::deploy {

class SecretRotation {
 public:
  enum class Phase { none, staged, switched, overlapping };

  // `name` is the secret's file name, "raft" or "jwt".
  SecretRotation(const Path& directory, std::string_view name) : file_(directory / name) {}

  Phase phase() const;
  Result<std::string> read_secondary_secret() const;  // empty in the phase `none`
  Result<Timestamp> read_overlap_deadline() const;    // only in the phase `overlapping`

  // Generates the new secret. Does nothing unless the phase is `none`.
  Result<> start() const;

  // Call it only when all nodes run with the current phase. Returns whether their settings have changed, and must be
  // deployed. `overlap_duration`: how long the old secret is accepted after its last use; zero also ends the phase
  // `overlapping`.
  Result<bool> advance(Timestamp now, std::chrono::milliseconds overlap_duration) const;

 private:
  Path path_with_suffix(std::string_view suffix) const { return Path(file_) += suffix; }
  bool has_file(std::string_view suffix) const;
  Path file_;
};

}  // namespace cc::deploy
