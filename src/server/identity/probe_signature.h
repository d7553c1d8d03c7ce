// The credential for probes (server/service/cluster/probes.h). It belongs to no user, so no change of users affects it.
#pragma once

#include <string>
#include <string_view>

#include "base/crypto/signature.h"

namespace cc::identity {

inline constexpr std::string_view kProxyProbeSignatureHeader = "X-Config-Probe-Signature";

// The space ensures that this never equals the signed part of a token.
inline std::string proxy_probe_signing_input(std::string_view probe_id) {
  return "probe " + std::string(probe_id);
}

// Allows writing and reading the probe `probe_id`, and nothing else.
inline std::string sign_proxy_probe(std::string_view jwt_secret, std::string_view probe_id) {
  return sign_with_derived_key(jwt_secret, proxy_probe_signing_input(probe_id));
}

}  // namespace cc::identity
