// Internal part of TlsContext. Sessions read and write the socket directly, without blocking.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <boost/asio/ip/address.hpp>

#include "base/mutex.h"
#include "net/http/server.h"

struct ssl_st;
struct ssl_ctx_st;

namespace cc::http {

// With forward secrecy and authenticated encryption.
inline constexpr const char* kTls12Ciphers = "ECDHE+AESGCM:ECDHE+CHACHA20";

struct TlsContext::Impl {
  // Creates a server session for a socket, which must outlive it; null when out of memory. Thread-safe. Accepts by ALPN
  // either HTTP/2 or HTTP/1.1.
  ssl_st* create_session(int socket_fd, bool use_http2 = false);

  // Whether this address may use plain HTTP on a TLS port (plain_http.h).
  bool allows_plain_http(const asio::ip::address& client_ip) const;

  std::string certificate_file, key_file, client_ca_file;
  std::vector<asio::ip::address> plain_http_allowlist;  // constant once the server listens, like the next member
  bool allow_all_plain_http = false;
  Mutex mutex;
  std::shared_ptr<ssl_ctx_st> ssl_context GUARDED_BY(mutex);
};

}  // namespace cc::http
