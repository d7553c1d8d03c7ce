#include "net/http/proxy/proxy_protocol.h"

#include <algorithm>

#include <boost/asio/ip/address.hpp>

#include "base/text/text.h"
#include "net/http/proxy/forwarded_headers.h"

namespace cc::http {
namespace {

using ParseStatus = ProxyHeader::ParseStatus;

constexpr std::string_view kV1Prefix = "PROXY ";  // version 1
constexpr std::size_t kMaxV1HeaderBytes = 107;
constexpr std::string_view kV2Signature{"\r\n\r\n\0\r\nQUIT\n", 12};  // version 2
constexpr std::size_t kV2FixedBytes = 16;
constexpr std::size_t kMaxV2PayloadBytes = 4096;  // bytes; addresses and optional TLV fields

bool is_partial_match(std::string_view input, std::string_view signature) {
  return input.substr(0, signature.size()) == signature.substr(0, input.size());
}

// "PROXY TCP4 192.0.2.7 10.0.0.1 51234 443\r\n", "PROXY UNKNOWN…\r\n"
ProxyHeader parse_v1_header(std::string_view input) {
  const std::size_t end = input.substr(0, kMaxV1HeaderBytes).find("\r\n");
  if (end == std::string_view::npos)
    return {.status = input.size() < kMaxV1HeaderBytes ? ParseStatus::partial : ParseStatus::malformed};
  const std::vector<std::string_view> fields = split(input.substr(0, end), ' ');
  if (fields[1] == "UNKNOWN") return {.status = ParseStatus::complete, .size_bytes = end + 2};
  boost::system::error_code error;
  const auto client = fields.size() == 6 && (fields[1] == "TCP4" || fields[1] == "TCP6")
                          ? asio::ip::make_address(std::string(fields[2]), error)
                          : asio::ip::address();
  if (error || client.is_unspecified()) return {.status = ParseStatus::malformed};
  return {.status = ParseStatus::complete, .size_bytes = end + 2, .client_ip = format_ip(client)};
}

template <class Address>
std::string decode_ip(std::string_view bytes) {
  typename Address::bytes_type address;
  std::ranges::copy(bytes.substr(0, address.size()), address.begin());
  return format_ip(Address(address));
}

ProxyHeader parse_v2_header(std::string_view input) {
  if (input.size() < kV2FixedBytes) return {.status = ParseStatus::partial};
  const auto byte = [&](std::size_t offset) { return static_cast<unsigned char>(input[offset]); };
  const unsigned version = byte(12) >> 4u, command = byte(12) & 15u, family = byte(13) >> 4u;
  const std::size_t payload_size = byte(14) * 256u + byte(15);
  if (version != 2 || command > 1 || payload_size > kMaxV2PayloadBytes) return {.status = ParseStatus::malformed};
  if (input.size() < kV2FixedBytes + payload_size) return {.status = ParseStatus::partial};
  ProxyHeader header{.status = ParseStatus::complete, .size_bytes = kV2FixedBytes + payload_size};
  constexpr unsigned kLocal = 0, kIpv4 = 1, kIpv6 = 2;
  if (command == kLocal) return header;
  const std::string_view addresses = input.substr(kV2FixedBytes, payload_size);
  if (family == kIpv4) {
    if (payload_size < 12) return {.status = ParseStatus::malformed};
    header.client_ip = decode_ip<asio::ip::address_v4>(addresses);
  } else if (family == kIpv6) {
    if (payload_size < 36) return {.status = ParseStatus::malformed};
    header.client_ip = decode_ip<asio::ip::address_v6>(addresses);
  }
  return header;
}

}  // namespace

ProxyHeader parse_proxy_header(std::string_view input) {
  if (input.starts_with(kV1Prefix)) return parse_v1_header(input);
  if (input.starts_with(kV2Signature)) return parse_v2_header(input);
  return {.status = is_partial_match(input, kV1Prefix) || is_partial_match(input, kV2Signature) ? ParseStatus::partial
                                                                                                : ParseStatus::none};
}

bool is_proxy_protocol_header(std::string_view line) {
  // the two empty lines of the signature were already skipped
  return line.starts_with(kV1Prefix) || line.starts_with('\0');
}

}  // namespace cc::http
