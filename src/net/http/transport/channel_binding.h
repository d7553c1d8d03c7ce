// Channel binding: data that both ends of a connection know, and that a man in the middle cannot reproduce on another
// connection.
#pragma once

#include <string>

#include <boost/asio/ip/tcp.hpp>

struct x509_st;

namespace cc::http {

// With TLS: the server's certificate (tls-server-end-point of RFC 5929); otherwise (null) the server's address.
std::string compute_channel_binding(const x509_st* server_certificate,
                                    const boost::asio::ip::tcp::endpoint& server_endpoint);

}  // namespace cc::http
