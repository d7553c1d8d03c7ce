// `deploy apply --rotate`: leads the secrets of the nodes through the phases of deploy::SecretRotation.
#pragma once

#include <string>
#include <vector>

#include "cli/servers/deploy/installation.h"

namespace cc::cli {

struct SecretRotationOptions {
  std::vector<std::string> secret_names;  // the secrets to start rotating: "raft", "jwt"
  bool revoke_user_sessions = false;      // do not wait until the tokens of the old jwt secret have expired
};

// Generates the new secrets, or none if one of them cannot be changed now. `installation` is outdated afterwards.
Result<> start_secret_rotation(const Installation& installation, const SecretRotationOptions& options);

// Call it after `installation` was deployed with success. Goes to the next phase of each rotation that is under way,
// and returns whether the installation must be opened and deployed again.
Result<bool> advance_secret_rotation(Session& session, const Installation& installation,
                                     const SecretRotationOptions& options);

}  // namespace cc::cli
