// The trusted CA certificates, loaded once for all connections. libcurl would load them for each connection, which
// takes about ten times the processor time of the handshake.
#pragma once

#include <string>

#include "net/curl/client.h"

namespace cc::curl {

// Makes an SSL_CTX of OpenSSL verify servers with these certificates. Returns false if the file cannot be read. A
// changed file is used after at most 10 seconds. Thread-safe.
bool install_ca_store(void* ssl_context, const std::string& ca_file, TrustPolicy trust_policy);

}  // namespace cc::curl
