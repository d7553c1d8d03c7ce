// How to reach a node with the command line from its own machine, for the first lines of its output.
#pragma once

#include <cstdint>
#include <string>

#include "base/crypto/certificate.h"
#include "server/node/settings/settings.h"

namespace cc::node {

struct CliLoginHint {
  std::string url;
  std::string cli_flags;  // --server and, with TLS, the files
};
// `certificate` is the one configured in server.tls, or null.
CliLoginHint make_cli_login_hint(const Settings& settings, std::uint16_t port, const CertificateInfo* certificate);

}  // namespace cc::node
