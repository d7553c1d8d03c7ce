// Audits secrets before they are sent to a user.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"

namespace cc::service {

struct RequestContext;
struct ServiceContext;

struct SecretReveal {
  std::string audit_target;          // the address of the config
  std::uint64_t release_number = 0;  // 0 for content that is not a release, such as a draft
  auto operator<=>(const SecretReveal&) const = default;
};

// Waits until the records are on this node's disk. On failure, the secrets must not be sent. Fails with unavailable if
// the disk is failing or the backlog is full, and with exhausted if the caller has used up its budget. `reveals` may
// contain duplicates. Does nothing unless the caller is a user: applications read too often to be audited.
Task<Result<>> audit_secret_reveals(ServiceContext& services, const RequestContext& ctx,
                                    std::vector<SecretReveal> reveals);

}  // namespace cc::service
