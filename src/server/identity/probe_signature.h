// The credential for probes (server/service/cluster/probes.h). It belongs to no user, so no change of users affects it.
#pragma once

#include <string>
#include <string_view>

#include "base/crypto/crypto.h"

namespace cc::identity {

inline constexpr std::string_view kProbeSignatureHeader = "X-Config-Probe-Signature";

// Allows writing and reading the probe `id`, and nothing else. It is never the signature of a token, whose signed text
// has no blank.
inline std::string probe_signature(std::string_view jwt_secret, std::string_view id) {
  return to_hex(hmac_sha256(jwt_secret, "probe " + std::string(id)));
}

}  // namespace cc::identity
