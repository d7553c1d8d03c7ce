// TLS 1.3 between nodes. With certificates, both sides present one signed by the CA, and SecureChannel checks its name.
// Otherwise both use an external pre-shared key derived from the cluster's secret, with an ephemeral key exchange (RFC
// 8446, 4.2.11).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/ssl/context.hpp>

#include "base/async/task.h"
#include "base/result.h"
#include "base/system/file.h"
#include "store/consensus/transport/connection_side.h"

namespace cc::consensus {

using TlsContext = asio::ssl::context;
using TlsContextPtr = std::shared_ptr<TlsContext>;

// Creates a context for both dialing and accepting. If all three paths are empty, it uses the pre-shared key: dialers
// use `cluster_secret`, and acceptors also accept `previous_cluster_secret`. Fails with `invalid_argument` if a file is
// invalid or missing.
Result<TlsContextPtr> load_tls_context(const Path& certificate_file, const Path& key_file, const Path& ca_file,
                                       std::string_view cluster_secret, std::string_view previous_cluster_secret = {});
bool has_certificate(const TlsContext& context);

// The dialer states the purpose of the connection and the version of the protocol by ALPN (RFC 7301). The handshake
// fails if the acceptor has another version.
void set_alpn_purpose(ConnectionPurpose purpose, SSL* tls);
// Returns the purpose agreed in the handshake, or nullopt if the peer does not use ALPN.
std::optional<ConnectionPurpose> negotiated_purpose(const SSL* tls);

// Returns an HMAC that proves knowledge of `secret`. It covers the connection's exported keying material (RFC 8446,
// 7.5) and `side`, so it can be neither replayed on another connection nor reflected to its sender. Call after the
// handshake.
std::string compute_auth_proof(SSL* tls, std::string_view secret, ConnectionSide side);

}  // namespace cc::consensus
