#include "net/http/proxy/proxy_protocol.h"

#include <algorithm>
#include <array>

#include <boost/asio/ip/address.hpp>

#include "base/text/text.h"
#include "net/http/proxy/forwarded_headers.h"

namespace cc::http {
namespace {

using Kind = ProxyHeader::Kind;

constexpr std::string_view kText = "PROXY ";  // version 1
constexpr std::size_t kLongestText = 107;
constexpr std::string_view kSignature{"\r\n\r\n\0\r\nQUIT\n", 12};  // version 2
constexpr std::size_t kFixedPart = 16;
constexpr std::size_t kMaxAdditions = 4096;  // bytes; addresses and optional TLV fields

bool may_become(std::string_view begin, std::string_view whole) {
  return begin.substr(0, whole.size()) == whole.substr(0, begin.size());
}

// "PROXY TCP4 192.0.2.7 10.0.0.1 51234 443\r\n", "PROXY UNKNOWN…\r\n"
ProxyHeader parse_text(std::string_view begin) {
  const std::size_t end = begin.substr(0, kLongestText).find("\r\n");
  if (end == std::string_view::npos) return {.kind = begin.size() < kLongestText ? Kind::partial : Kind::malformed};
  const std::vector<std::string_view> words = split(begin.substr(0, end), ' ');
  if (words[1] == "UNKNOWN") return {.kind = Kind::whole, .size = end + 2};
  boost::system::error_code error;
  const auto client = words.size() == 6 && (words[1] == "TCP4" || words[1] == "TCP6")
                          ? asio::ip::make_address(std::string(words[2]), error)
                          : asio::ip::address();
  if (error || client.is_unspecified()) return {.kind = Kind::malformed};
  return {.kind = Kind::whole, .size = end + 2, .client = text_of(client)};
}

template <class Address>
std::string address_at(std::string_view bytes) {
  typename Address::bytes_type address;
  std::ranges::copy(bytes.substr(0, address.size()), address.begin());
  return text_of(Address(address));
}

ProxyHeader parse_binary(std::string_view begin) {
  if (begin.size() < kFixedPart) return {.kind = Kind::partial};
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(begin[at]); };
  const unsigned version = byte(12) >> 4u, command = byte(12) & 15u, family = byte(13) >> 4u;
  const std::size_t additions = byte(14) * 256u + byte(15);
  if (version != 2 || command > 1 || additions > kMaxAdditions) return {.kind = Kind::malformed};
  if (begin.size() < kFixedPart + additions) return {.kind = Kind::partial};
  ProxyHeader header{.kind = Kind::whole, .size = kFixedPart + additions};
  constexpr unsigned kLocal = 0, kIpv4 = 1, kIpv6 = 2;
  if (command == kLocal) return header;
  const std::string_view addresses = begin.substr(kFixedPart, additions);
  if (family == kIpv4) {
    if (additions < 12) return {.kind = Kind::malformed};
    header.client = address_at<asio::ip::address_v4>(addresses);
  } else if (family == kIpv6) {
    if (additions < 36) return {.kind = Kind::malformed};
    header.client = address_at<asio::ip::address_v6>(addresses);
  }
  return header;
}

}  // namespace

ProxyHeader parse_proxy_header(std::string_view begin) {
  if (begin.starts_with(kText)) return parse_text(begin);
  if (begin.starts_with(kSignature)) return parse_binary(begin);
  return {.kind = may_become(begin, kText) || may_become(begin, kSignature) ? Kind::partial : Kind::none};
}

bool is_proxy_header(std::string_view line) {
  // the two empty lines of the signature were already skipped
  return line.starts_with(kText) || line.starts_with('\0');
}

}  // namespace cc::http
