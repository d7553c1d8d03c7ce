// Channel binding: data that both ends of a connection know, and that a man in the middle cannot reproduce on another
// connection.
#pragma once

#include <string>

#include <boost/asio/ip/tcp.hpp>

struct x509_st;

namespace cc::http {

// Derives the binding from the hash of the server's certificate, like tls-server-end-point in RFC 5929. Without TLS,
// pass a null certificate to use the server's address instead.
std::string compute_channel_binding(const x509_st* server_certificate,
                                    const boost::asio::ip::tcp::endpoint& server_endpoint);

}  // namespace cc::http
