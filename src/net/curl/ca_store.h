// The trusted CA certificates, loaded once for all connections. libcurl would load them for each connection, which
// takes about ten times the processor time of the handshake.
#pragma once

#include <string>

#include "net/curl/client.h"

namespace cc::curl {

// Makes `ssl_context`, an OpenSSL SSL_CTX, verify servers against the cached certificates. Returns false if `ca_file`
// is unreadable. Changes to the file take effect within 10 seconds. Thread-safe; may block to read the file.
bool install_ca_store(void* ssl_context, const std::string& ca_file, TrustPolicy trust_policy);

}  // namespace cc::curl
