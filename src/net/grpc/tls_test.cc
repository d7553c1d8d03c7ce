#include <gmock/gmock.h>
#include <openssl/ssl.h>

#include "base/crypto/test_certificate.h"
#include "net/grpc/server_test_base.h"

namespace cc::grpc {
namespace {

using namespace std::string_literals;

struct GrpcTls : ServerTest {
  GrpcTls() {
    authority.issue("server");
    options.tls = *http::TlsContext::load(authority.certificate_file("server"), authority.key_file("server"));
  }

  // Calls with this message, and returns the protocol chosen by ALPN and the response up to `end`.
  std::string call_over_tls(const std::string& message, std::string_view protocols, std::string_view end) {
    std::string request =
        kClientPreface + encode_frame(FrameType::headers, kFlagEndHeaders, 1, make_unary_header_block());
    const std::string data = frame_message(message);
    constexpr std::size_t kFrame = 16'384;
    for (std::size_t at = 0; at < data.size(); at += kFrame) {
      const std::uint8_t end_of_data = at + kFrame < data.size() ? 0 : kFlagEndStream;
      request += encode_frame(FrameType::data, end_of_data, 1, data.substr(at, kFrame));
    }

    http::RawClient client(port());
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    const std::unique_ptr<SSL, decltype(&SSL_free)> session(SSL_new(context.get()), SSL_free);
    SSL_set_alpn_protos(session.get(), reinterpret_cast<const unsigned char*>(protocols.data()),
                        static_cast<unsigned>(protocols.size()));
    SSL_set_fd(session.get(), client.socket());
    if (SSL_connect(session.get()) != 1) return "no handshake";
    const unsigned char* agreed = nullptr;
    unsigned size = 0;
    SSL_get0_alpn_selected(session.get(), &agreed, &size);
    SSL_write(session.get(), request.data(), static_cast<int>(request.size()));
    std::string response;
    char buffer[4096];
    while (!response.contains(end)) {
      const int bytes_read = SSL_read(session.get(), buffer, sizeof buffer);
      if (bytes_read <= 0) return "no answer";
      response.append(buffer, static_cast<std::size_t>(bytes_read));
    }
    return std::string(reinterpret_cast<const char*>(agreed), size) + ": " + std::string(end);
  }

  TempDirectory directory;
  TestCertificateAuthority authority{directory.path()};
};

TEST_F(GrpcTls, NegotiatesHttp2) {
  start();
  EXPECT_EQ(call_over_tls("a", "\x08http/1.1\x02h2", "answer to a"), "h2: answer to a");
  EXPECT_EQ(call_over_tls("a", "", "answer to a"), ": answer to a");
  EXPECT_EQ(call_over_tls(std::string(100'000, 'm'), "\x02h2", "100000 bytes"), "h2: 100000 bytes");
  EXPECT_EQ(call_over_tls("100000", "\x02h2", std::string(10'000, 'x')), "h2: " + std::string(10'000, 'x'));
}

TEST_F(GrpcTls, ReportsMissingTls) {
  start();
  TestClient client(port());
  client.start_call(kUnaryPath, frame_message("a"));
  EXPECT_EQ(client.receive_until_closed(), "12 this port speaks TLS");
  EXPECT_EQ(service_count, 0);
}

}  // namespace
}  // namespace cc::grpc
