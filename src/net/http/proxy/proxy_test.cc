// Requests through a proxy: the client's address, and which proxies are trusted.
#include <gmock/gmock.h>
#include <openssl/ssl.h>

#include "base/crypto/test_certificate.h"
#include "base/test_errors.h"
#include "net/http/server_test_base.h"

namespace cc::http {
namespace {

using namespace std::string_literals;

const std::string kBinarySignature = "\r\n\r\n\0\r\nQUIT\n"s;
// 192.0.2.7.
const std::string kClientHeader = kBinarySignature + "\x21\x11\0\x0c\xc0\0\x02\x07\x0a\0\0\x01\xc8\x22\x01\xbb"s;
const std::string kLocalHeader = kBinarySignature + "\x20\0\0\0"s;

// The tests act as the proxy: they connect from 127.0.0.1.
struct Proxied : ServerTest {
  Proxied() {
    add_route(Method::get, "/who", [](Request& request) { return Response::text(200, request.remote_address); });
    options.is_trusted_proxy = [](std::string_view address) {
      return address == "127.0.0.1" || address == "127.0.0.2";
    };
  }

  static std::string make_request(std::string_view fields = "") {
    return "GET /who HTTP/1.1\r\nHost: a\r\n" + std::string(fields) + "\r\n";
  }
  std::string round_trip(std::string_view bytes) {
    RawClient client(port());
    const RawResponse response = client.round_trip(bytes);
    return response.status == 200 ? response.body : std::to_string(response.status);
  }
};

TEST_F(Proxied, UsesTheClientOfTheProxyProtocolForTheWholeConnection) {
  start();
  RawClient client(port());
  EXPECT_EQ(client.round_trip(kClientHeader + make_request()).body, "192.0.2.7");
  EXPECT_EQ(client.round_trip(make_request()).body, "192.0.2.7");
  EXPECT_EQ(round_trip("PROXY TCP4 192.0.2.8 10.0.0.1 51234 443\r\n" + make_request()), "192.0.2.8");
}

TEST_F(Proxied, AcceptsTheHeaderInChunks) {
  start();
  for (const std::string& header : {kClientHeader, "PROXY TCP4 192.0.2.7 10.0.0.1 51234 443\r\n"s}) {
    RawClient client(port());
    client.send_byte_by_byte(header);
    EXPECT_EQ(client.round_trip(make_request()).body, "192.0.2.7");
  }
}

TEST_F(Proxied, AcceptsConnectionsWithoutAHeaderAndHealthChecksOfTheProxy) {
  start();
  EXPECT_EQ(round_trip(make_request()), "127.0.0.1");
  EXPECT_EQ(round_trip("\r\n" + make_request()), "127.0.0.1");
  EXPECT_EQ(round_trip(kLocalHeader + make_request()), "127.0.0.1");
  RawClient slow(port());
  slow.send_byte_by_byte("\r\n" + make_request());
  EXPECT_EQ(slow.read_response().body, "127.0.0.1");
}

TEST_F(Proxied, UsesTheFieldsOfEachRequest) {
  start();
  RawClient client(port());
  EXPECT_EQ(client.round_trip(make_request("X-Forwarded-For: 8.8.8.8, 192.0.2.7\r\n")).body, "192.0.2.7");
  EXPECT_EQ(client.round_trip(make_request("Forwarded: for=192.0.2.8\r\n")).body, "192.0.2.8");
  EXPECT_EQ(client.round_trip(make_request()).body, "127.0.0.1");
  EXPECT_EQ(client.round_trip(make_request("X-Forwarded-For: 192.0.2.7\r\nForwarded: for=8.8.8.8\r\n")).status, 400u);
}

TEST_F(Proxied, IgnoresFieldsOfAClientBehindTheProxyProtocol) {
  start();
  EXPECT_EQ(round_trip(kClientHeader + make_request("X-Forwarded-For: 8.8.8.8\r\n")), "192.0.2.7");
  EXPECT_EQ(round_trip("PROXY TCP4 127.0.0.2 10.0.0.1 1 2\r\n" + make_request("X-Forwarded-For: 8.8.8.8\r\n")),
            "8.8.8.8");
}

TEST_F(Proxied, IgnoresFieldsAndRejectsTheHeaderFromOtherAddresses) {
  options.is_trusted_proxy = [](std::string_view address) { return address == "10.0.0.1"; };
  start();
  EXPECT_EQ(round_trip(make_request("X-Forwarded-For: 10.0.0.1\r\nForwarded: for=10.0.0.1\r\n")), "127.0.0.1");
  for (const std::string& header : {kClientHeader, kLocalHeader, "PROXY TCP4 192.0.2.7 10.0.0.1 51234 443\r\n"s}) {
    RawClient client(port());
    const RawResponse refused = client.round_trip(header + make_request());
    EXPECT_EQ(refused.status, 400u);
    EXPECT_THAT(refused.body, HasReason("proxy_not_trusted", {{"address", "127.0.0.1"}}));
  }
}

TEST_F(Proxied, ClosesTheConnectionAfterAnInvalidHeader) {
  start();
  RawClient client(port());
  client.send("PROXY TCP4 nowhere\r\n" + make_request());
  EXPECT_TRUE(client.is_at_eof());
}

struct ProxiedTls : Proxied {
  ProxiedTls() {
    authority.issue("server");
    options.tls = *TlsContext::load(authority.certificate_file("server"), authority.key_file("server"));
  }

  // The response inside TLS if `header` precedes the handshake; "" if there is none.
  std::string round_trip_via_proxy(std::string_view header) {
    RawClient client(port());
    client.send(header);
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    const std::unique_ptr<SSL, decltype(&SSL_free)> session(SSL_new(context.get()), SSL_free);
    SSL_set_fd(session.get(), client.socket());
    if (SSL_connect(session.get()) != 1) return "";
    const std::string request = make_request("Connection: close\r\n");
    SSL_write(session.get(), request.data(), static_cast<int>(request.size()));
    std::string response;
    char buffer[4096];
    for (int bytes_read = 0; (bytes_read = SSL_read(session.get(), buffer, sizeof buffer)) > 0;)
      response.append(buffer, static_cast<std::size_t>(bytes_read));
    return response.substr(response.find("\r\n\r\n") + 4);
  }

  TempDirectory directory;
  TestCertificateAuthority authority{directory.path()};
};

TEST_F(ProxiedTls, ReadsTheHeaderBeforeTheHandshake) {
  start();
  EXPECT_EQ(round_trip_via_proxy(kClientHeader), "192.0.2.7");
  EXPECT_EQ(round_trip_via_proxy("PROXY TCP4 192.0.2.8 10.0.0.1 51234 443\r\n"), "192.0.2.8");
  EXPECT_EQ(round_trip_via_proxy(kLocalHeader), "127.0.0.1");
  EXPECT_EQ(round_trip_via_proxy(""), "127.0.0.1");
}

TEST_F(ProxiedTls, ClosesTheConnectionIfAnotherAddressSendsAHeader) {
  options.is_trusted_proxy = {};
  start();
  EXPECT_EQ(round_trip_via_proxy(kClientHeader), "");
  EXPECT_EQ(round_trip_via_proxy(""), "127.0.0.1");
}

}  // namespace
}  // namespace cc::http
