// The trusted CA certificates, loaded once for all connections. libcurl would load them for each connection, which
// takes about ten times the processor time of the handshake.
#pragma once

#include <string>

namespace cc::notifications {

// Makes an SSL_CTX of OpenSSL verify servers with the certificates in `file` and `folder`; an empty name is not used.
// Returns false if the file cannot be read. A changed file is used after at most 10 seconds. Thread-safe.
bool use_ca_store(void* ssl_context, const std::string& file, const std::string& folder);

}  // namespace cc::notifications
