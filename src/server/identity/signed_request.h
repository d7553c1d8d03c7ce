// Requests that are signed with an access key instead of containing it, as by clients of Apollo: Base64(HMAC-SHA1(key,
// timestamp + "\n" + target)).
#pragma once

#include <chrono>
#include <span>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "model/roles.h"

namespace cc::identity {

struct SignedRequest {
  std::string_view timestamp;  // milliseconds since 1970
  std::string_view signature;
  std::span<const std::string> candidate_request_targets;  // "/path?query"; clients sign different forms
};

// Maximum difference between the request's timestamp and now.
constexpr std::chrono::seconds kMaxSignatureSkew{60};

std::string sign_request_target(std::string_view key, std::string_view timestamp, std::string_view target);

// The key among `access_keys` that has signed one of the targets; null if there is none or the timestamp is too old.
const AccessKey* find_signing_key(const SignedRequest& request, std::span<const AccessKey* const> access_keys,
                                  Timestamp now);

}  // namespace cc::identity
