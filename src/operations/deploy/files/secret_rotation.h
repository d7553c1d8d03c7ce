// Changes a secret that all nodes share, while they run. Each phase is deployed to all nodes before the next begins:
//
//   phase      files in the folder of the secrets    the nodes use   and also accept
//   announced  NAME, NAME.next                       the old one     the new one
//   switched   NAME, NAME.previous                   the new one     the old one
//   waiting    NAME, NAME.previous, NAME.until       the same, until the tokens of the old one have expired
//   none       NAME                                  the new one
//
// Nodes of neighbouring phases accept each other, and the files are the whole state. So a rotation that is interrupted
// anywhere continues with the deployment of its current phase.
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
  enum class Phase { none, announced, switched, waiting };

  // `name`: of the secret's file, "raft" or "jwt".
  SecretRotation(const Path& folder, std::string_view name) : file_(folder / name) {}

  Phase phase() const;
  Result<std::string> also_accepted() const;  // empty in the phase `none`
  Result<Wall> waits_until() const;           // only in the phase `waiting`

  // Generates the new secret. Does nothing unless the phase is `none`.
  Result<> begin() const;

  // Call it only when all nodes run with the current phase. Returns whether their settings have changed, and must be
  // deployed. `overlap`: how long the old secret is accepted after its last use; zero also ends the phase `waiting`.
  Result<bool> advance(Wall now, std::chrono::milliseconds overlap) const;

 private:
  Path with(std::string_view suffix) const { return Path(file_) += suffix; }
  bool has(std::string_view suffix) const;
  Path file_;
};

}  // namespace cc::deploy
