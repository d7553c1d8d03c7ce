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

// Allows only ciphers with forward secrecy and authenticated encryption.
inline constexpr const char* kTls12Ciphers = "ECDHE+AESGCM:ECDHE+CHACHA20";

struct TlsContext::Impl {
  // Creates a server session that offers either HTTP/2 or HTTP/1.1 through ALPN, or returns null if out of memory. The
  // caller owns the session, and the socket must outlive it. Thread-safe.
  ssl_st* create_ssl(int socket_fd, bool use_http2 = false);

  // Returns true if this client may use plain HTTP on the TLS port (plain_http.h).
  bool allows_plain_http(const asio::ip::address& client_ip) const;

  std::string certificate_file, key_file, client_ca_file;
  // These two need no lock, because they do not change once the server listens.
  std::vector<asio::ip::address> plain_http_allowlist;
  bool allow_all_plain_http = false;
  Mutex mutex;
  std::shared_ptr<ssl_ctx_st> ssl_context GUARDED_BY(mutex);
};

}  // namespace cc::http
