// The audit records of secrets that a person is about to get.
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
  std::string target;                // the address of the config
  std::uint64_t release_number = 0;  // of the release; 0: a content that is no release, such as a draft
  auto operator<=>(const SecretReveal&) const = default;
};

// Resumes when the records are on the disk of this node. After an error the secrets must not be sent: `unavailable` if
// the disk fails or too many records wait for the log, `exhausted` if the caller has made too many. `reveals` may have
// duplicates. Returns at once for callers who are not users: reads of applications are too many to record.
Task<Result<>> record_reveals(ServiceContext& services, const RequestContext& ctx, std::vector<SecretReveal> reveals);

}  // namespace cc::service
