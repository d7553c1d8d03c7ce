#include "net/http/proxy/proxy_protocol.h"

#include <string>

#include <gtest/gtest.h>

namespace cc::http {
namespace {

using Kind = ProxyHeader::ParseStatus;
using namespace std::string_literals;

const std::string kSignature = "\r\n\r\n\0\r\nQUIT\n"s;
const std::string kIpv4 = kSignature + "\x21\x11\0\x0c\xc0\0\x02\x07\x0a\0\0\x01\xc8\x22\x01\xbb"s;
const std::string kLocal = kSignature + "\x20\0\0\0"s;

ProxyHeader parse(std::string_view bytes) {
  return parse_proxy_header(bytes);
}

TEST(ProxyHeader, ParsesTheClientInVersion1) {
  const std::string header = "PROXY TCP4 192.0.2.7 10.0.0.1 51234 443\r\n";
  EXPECT_EQ(parse(header + "GET / HTTP/1.1\r\n").status, Kind::complete);
  EXPECT_EQ(parse(header + "GET / HTTP/1.1\r\n").size_bytes, header.size());
  EXPECT_EQ(parse(header).client_ip, "192.0.2.7");
  EXPECT_EQ(parse("PROXY TCP6 2001:db8::7 fd00::1 51234 443\r\n").client_ip, "2001:db8::7");
  EXPECT_EQ(parse("PROXY UNKNOWN\r\n").status, Kind::complete);
  EXPECT_EQ(parse("PROXY UNKNOWN\r\n").client_ip, "");
}

TEST(ProxyHeader, ParsesTheClientInVersion2) {
  EXPECT_EQ(parse(kIpv4 + "\x16\x03\x01").status, Kind::complete);
  EXPECT_EQ(parse(kIpv4 + "\x16\x03\x01").size_bytes, kIpv4.size());
  EXPECT_EQ(parse(kIpv4).client_ip, "192.0.2.7");
  const std::string ipv6 =
      kSignature + "\x21\x21\0\x24\x20\x01\x0d\xb8"s + std::string(11, '\0') + "\x07" + std::string(20, '\0') + "more";
  EXPECT_EQ(parse(ipv6).client_ip, "2001:db8::7");
  EXPECT_EQ(parse(ipv6).size_bytes, ipv6.size() - 4);
}

TEST(ProxyHeader, SkipsAdditionalDataOfTheProxy) {
  std::string header = kIpv4 + "\x04\0\x03tls"s;
  header[15] = 12 + 6;
  EXPECT_EQ(parse(header).size_bytes, header.size());
  EXPECT_EQ(parse(header).client_ip, "192.0.2.7");
}

TEST(ProxyHeader, NamesNoClientForHealthChecksOfTheProxy) {
  EXPECT_EQ(parse(kLocal).status, Kind::complete);
  EXPECT_EQ(parse(kLocal).client_ip, "");
}

TEST(ProxyHeader, IsIncompleteUntilItsLastByte) {
  for (const std::string& header : {"PROXY TCP4 192.0.2.7 10.0.0.1 51234 443\r\n"s, kIpv4, kLocal}) {
    for (std::size_t size = 0; size < header.size(); ++size)
      EXPECT_EQ(parse(std::string_view(header).substr(0, size)).status, Kind::partial) << size;
  }
}

TEST(ProxyHeader, DoesNotMatchARequestOrATlsHandshake) {
  for (const std::string& other : {"GET / HTTP/1.1\r\n"s, "POST"s, "PUT"s, "\r\nGET"s, "\x16\x03\x01"s, "PROXYING"s})
    EXPECT_EQ(parse(other).status, Kind::none) << other;
}

TEST(ProxyHeader, RejectsInvalidHeaders) {
  std::string version = kIpv4, command = kIpv4, length = kIpv4, short_address = kIpv4;
  version[12] = '\x31';
  command[12] = '\x22';
  length[14] = '\x7f';
  short_address[15] = 4;
  for (const std::string& header :
       {"PROXY TCP4 here there 1 2\r\n"s, "PROXY \r\n"s, "PROXY TCP4 192.0.2.7\r\n"s, "PROXY TCP9 a b c d\r\n"s,
        "PROXY " + std::string(200, 'x'), version, command, length, short_address})
    EXPECT_EQ(parse(header).status, Kind::malformed) << header;
}

}  // namespace
}  // namespace cc::http
