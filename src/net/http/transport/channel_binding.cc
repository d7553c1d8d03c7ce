#include "net/http/transport/channel_binding.h"

#include <array>

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include "base/crypto/crypto.h"
#include "net/http/message/request_response.h"
#include "net/http/proxy/forwarded_headers.h"
#include "net/http/transport/transport.h"

namespace cc::http {

std::string compute_channel_binding(const x509_st* server_certificate,
                                    const boost::asio::ip::tcp::endpoint& server_endpoint) {
  if (server_certificate != nullptr) {
    std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
    unsigned size = 0;
    if (X509_digest(server_certificate, EVP_sha256(), digest.data(), &size) != 1) return "";
    return "certificate " + to_hex({reinterpret_cast<const char*>(digest.data()), size});
  }
  namespace ip = boost::asio::ip;
  ip::address address = server_endpoint.address();
  if (address.is_v6() && address.to_v6().is_v4_mapped()) address = ip::make_address_v4(ip::v4_mapped, address.to_v6());
  return fmt::format("address {} {}", address.to_string(), server_endpoint.port());
}

std::string Request::channel_binding() const {
  if (forwarding_info != nullptr) return forwarding_info->channel_binding;
  if (transport == nullptr) return "";
  boost::system::error_code error;
  const auto local = transport->socket().local_endpoint(error);
  return error ? "" : compute_channel_binding(transport->certificate(), local);
}

std::string Request::peer_endpoint() const {
  if (transport == nullptr) return "";
  boost::system::error_code error;
  const auto remote = transport->socket().remote_endpoint(error);
  return error ? "" : format_ip(remote.address()) + ":" + std::to_string(remote.port());
}

bool Request::is_tls() const {
  if (forwarding_info != nullptr) return forwarding_info->is_tls;
  return transport != nullptr && transport->is_tls();
}

}  // namespace cc::http
