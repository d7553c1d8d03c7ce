// TLS 1.3 between nodes. With certificates, both sides show one that the CA has signed; SecureChannel checks its
// name. Without
// certificates, both use a key that is derived from the group's secret: an external PSK with an ephemeral key exchange
// (RFC 8446, 4.2.11).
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

// A context for both sides of connections. invalid_argument if a file is invalid or missing. Dialers use
// `secret`; acceptors also accept `previous_secret`.
Result<TlsContextPtr> load_tls_context(const Path& certificate_file, const Path& key_file, const Path& ca_file,
                                       std::string_view secret, std::string_view previous_secret = {});
bool has_certificate(const TlsContext& context);

// The dialer states the purpose of the connection and the version of the protocol by ALPN (RFC 7301). The handshake
// fails if the acceptor has another version.
void set_alpn_purpose(ConnectionPurpose purpose, SSL* tls);
// The negotiated purpose, after the handshake; nullopt if the other side does not use ALPN.
std::optional<ConnectionPurpose> negotiated_purpose(const SSL* tls);

// Proves knowledge of the secret for this connection only: the proof is invalid in any other one (RFC 8446, 7.5).
std::string compute_auth_proof(SSL* tls, std::string_view secret, ConnectionSide side);

}  // namespace cc::consensus
