#include "net/http/client/client.h"

#include <thread>

#include <boost/asio/redirect_error.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include "base/crypto/crypto.h"
#include "base/crypto/test_certificate.h"
#include "base/test_errors.h"
#include "net/http/client/url.h"
#include "net/http/server_test_base.h"
#include "net/http/transport/plain_http.h"

namespace cc::http {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::HasSubstr;

TEST(ServerUrl, ParsesSchemeHostAndPort) {
  const auto url = parse_server_url("http://127.0.0.1:8848/");
  ASSERT_TRUE(url);
  EXPECT_FALSE(url->use_tls);
  EXPECT_EQ(url->host, "127.0.0.1");
  EXPECT_EQ(url->port, "8848");
  EXPECT_EQ(url->authority(), "127.0.0.1:8848");
  EXPECT_EQ(parse_server_url("HTTPS://config.example.org")->authority(), "config.example.org");
  EXPECT_EQ(parse_server_url("https://config.example.org")->port, "443");
  EXPECT_EQ(parse_server_url("http://[::1]:80")->host, "::1");
  EXPECT_EQ(parse_server_url("http://[::1]:81")->authority(), "[::1]:81");
}

TEST(ServerUrl, MayHaveThePathOfAProxy) {
  const auto url = parse_server_url("https://[::1]:443/tools/config/");
  ASSERT_TRUE(url);
  EXPECT_EQ(url->origin(), "https://[::1]");
  EXPECT_EQ(url->base_path, "/tools/config");
}

TEST(ServerUrl, RejectsInvalidUrls) {
  for (const char* text : {"",
                           "127.0.0.1:8848",
                           "ftp://a",
                           "http://",
                           "http://:80",
                           "http://a:",
                           "http://a:0",
                           "http://a:65536",
                           "http://a:b",
                           "http://a/b c",
                           "http://a//b",
                           "http://a/b/../c",
                           "http://a/v1",
                           "http://a/console/",
                           "http://a?b",
                           "http://u@a",
                           "http://[::1",
                           "http://[::1]80",
                           "http://a b",
                           "http://a\r\nb"}) {
    const auto url = parse_server_url(text);
    ASSERT_FALSE(url) << text;
    EXPECT_EQ(url.error().code, Code::invalid_argument);
    EXPECT_FALSE(Client::create({.url = text}));
  }
}

TEST(ErrorOf, ReturnsTheErrorOfTheServer) {
  ClientResponse response{.status = 412,
                          .headers = {},
                          .body = R"({"error":{"code":"conflict","message":"it changed","details":{"revision":9}}})"};
  Error error = parse_response_error(response);
  EXPECT_EQ(error.code, Code::conflict);
  EXPECT_EQ(error.message, "it changed");
  EXPECT_EQ(error.details_json, R"({"revision":9})");
}

TEST(ErrorOf, DerivesAnErrorFromTheStatusOfOtherServers) {
  for (const char* body : {"", "<html>", "[]", "{}", R"({"error":"no"})", R"({"error":{"code":7,"message":"no"}})"}) {
    const Error error = parse_response_error({.status = 502, .headers = {}, .body = body});
    EXPECT_EQ(error.code, Code::unavailable) << body;
    EXPECT_THAT(error.message, HasSubstr("502 Bad Gateway"));
  }
  EXPECT_EQ(parse_response_error({.status = 404, .headers = {}, .body = ""}).code, Code::not_found);
  EXPECT_THAT(parse_response_error({.status = 404, .headers = {}, .body = ""}).message,
              HasReason("response_not_from_config_center"));
  EXPECT_THAT(parse_response_error({.status = 503, .headers = {}, .body = ""}).message,
              HasReason("proxy_without_server"));
}

struct HttpClient : ServerTest {
  HttpClient() {
    add_route(Method::get, "/hello", [](Request&) { return Response::text(200, "hello"); });
    add_route(Method::get, "/header/{name}", [](Request& request) {
      return Response::text(200, std::string(request.header(request.path_params[0])));
    });
    add_route(Method::put, "/echo", [](Request& request) { return Response::text(201, request.body); });
    add_route(Method::post, "/echo", [](Request& request) { return Response::text(200, request.body); });
    add_route(Method::get, "/close", [](Request&) { return Response(204); });
    add_route(Method::get, "/fails",
              [](Request& request) { return Response::error({Code::not_found, "no such thing"}, request.request_id); });
    router.add(Method::get, "/never", [this](Request&) -> Task<Response> {
      asio::steady_timer never(io, asio::steady_timer::time_point::max());
      co_await never.async_wait(asio::use_awaitable);
      co_return Response(204);
    });
    router.add(Method::get, "/stream", [](Request&) -> Task<Response> {
      co_return Response(200).set_body_producer([](StreamWriter& writer) -> Task<> {
        for (int i = 0; i < 1000; ++i) {
          if (!co_await writer.write("line " + std::to_string(i) + "\n")) co_return;
        }
      });
    });
  }
  Client client(ClientOptions options = {}) {
    options.url = "http://127.0.0.1:" + std::to_string(port());
    return *Client::create(std::move(options));
  }
};

TEST_F(HttpClient, SendsRequestsAndReadsResponses) {
  start();
  Client http_client = client();
  const auto hello = http_client.send({.target = "/hello"});
  ASSERT_TRUE(hello) << hello.error().message;
  EXPECT_EQ(hello->status, 200U);
  EXPECT_EQ(hello->body, "hello");
  EXPECT_EQ(hello->header("content-type"), "text/plain; charset=utf-8");
  EXPECT_EQ(hello->header("absent"), "");
  const std::string large(3'000'000, 'x');
  EXPECT_EQ(http_client.send({.method = "PUT", .target = "/echo", .body = large})->body, large);
  const auto head = http_client.send({.method = "HEAD", .target = "/hello"});
  ASSERT_TRUE(head);
  EXPECT_EQ(head->body, "");
  EXPECT_EQ(head->header("Content-Length"), "5");
  EXPECT_EQ(http_client.send({.target = "/close"})->status, 204U);
  EXPECT_EQ(http_client.send({.method = "POST", .target = "/echo"})->body, "");
  EXPECT_EQ(connection_count(), 1U);
}

TEST_F(HttpClient, SendsHeadersAndToken) {
  start();
  Client http_client = client({.bearer_token = "secret"});
  EXPECT_EQ(http_client.send({.target = "/header/authorization"})->body, "Bearer secret");
  EXPECT_EQ(http_client.send({.target = "/header/x-thing", .headers = {{"X-Thing", "value"}}})->body, "value");
  EXPECT_EQ(http_client.send({.target = "/header/host"})->body, "127.0.0.1:" + std::to_string(port()));
}

TEST_F(HttpClient, ReturnsErrorResponses) {
  start();
  Client http_client = client();
  const auto response = http_client.send({.target = "/fails"});
  ASSERT_TRUE(response);
  EXPECT_EQ(response->status, 404U);
  EXPECT_EQ(parse_response_error(*response).message, "no such thing");
}

TEST_F(HttpClient, ReconnectsWhenTheServerHasClosed) {
  options.limits.idle_timeout = milliseconds(40);
  start();
  Client http_client = client();
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(http_client.send({.method = "POST", .target = "/echo", .body = "x"})->body, "x");
    wait_until([&] {
      clock.advance(milliseconds(20));
      return connection_count() == 0;
    });
  }
  EXPECT_EQ(http_client.send({.target = "/hello", .headers = {{"Connection", "close"}}})->body, "hello");
  EXPECT_EQ(http_client.send({.target = "/hello"})->body, "hello");
}

TEST_F(HttpClient, ReceivesTheResponseToARejectedLargeBody) {
  options.limits.max_body_bytes = 1000;
  start();
  Client http_client = client();
  const auto refused = http_client.send({.method = "PUT", .target = "/echo", .body = std::string(20'000'000, 'x')});
  ASSERT_TRUE(refused) << refused.error().message;
  EXPECT_EQ(refused->status, 413U);
  EXPECT_EQ(http_client.send({.target = "/hello"})->status, 200U);
}

TEST_F(HttpClient, StopsAtItsTimeout) {
  start();
  Client http_client = client({.timeout = milliseconds(30)});
  const auto late = http_client.send({.target = "/never", .long_poll_timeout = milliseconds(20)});
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Code::timeout);
  EXPECT_THAT(late.error().message, HasSubstr(std::to_string(port())));
}

TEST_F(HttpClient, CanBeInterruptedByAnotherThread) {
  start();
  Client http_client = client();
  ASSERT_TRUE(http_client.send({.target = "/hello"}));
  std::jthread other([&] { http_client.interrupt(); });
  EXPECT_EQ(http_client.send({.target = "/never"}).error().code, Code::unavailable);
  EXPECT_EQ(http_client.send({.target = "/hello"}).error().code, Code::unavailable);
}

TEST_F(HttpClient, NamesTheAddressThatRefusesConnections) {
  start();
  Client http_client = client();
  stop(seconds(0));
  const auto refused = http_client.send({.target = "/hello"});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unavailable);
  EXPECT_THAT(refused.error().message, HasSubstr("Connection refused"));
}

TEST_F(HttpClient, StreamsUntilStopped) {
  start();
  Client http_client = client();
  std::string all;
  const auto whole = http_client.send_streaming({.target = "/stream"}, [&](std::string_view bytes) {
    all += bytes;
    return true;
  });
  ASSERT_TRUE(whole) << whole.error().message;
  EXPECT_TRUE(all.starts_with("line 0\nline 1\n"));
  EXPECT_TRUE(all.ends_with("line 999\n"));
  int calls = 0;
  EXPECT_TRUE(http_client.send_streaming({.target = "/stream"}, [&](std::string_view) {
    ++calls;
    return false;
  }));
  EXPECT_EQ(calls, 1);
  EXPECT_EQ(http_client.send({.target = "/hello"})->body, "hello");
}

TEST_F(HttpClient, ReadsTheErrorOfARejectedStream) {
  start();
  Client http_client = client();
  const auto refused = http_client.send_streaming({.target = "/fails"}, [](std::string_view) { return true; });
  ASSERT_TRUE(refused);
  EXPECT_EQ(parse_response_error(*refused).code, Code::not_found);
}

struct Https : HttpClient {
  Https() {
    authority.issue("server");
    options.tls = *TlsContext::load(authority.certificate_file("server"), authority.key_file("server"));
  }
  Client secure(ClientOptions with = {}) {
    with.url = "https://127.0.0.1:" + std::to_string(port());
    if (with.ca_file.empty()) with.ca_file = authority.ca_file();
    return *Client::create(std::move(with));
  }

  TempDirectory directory;
  TestCertificateAuthority authority{directory.path()};
};

TEST_F(Https, ReturnsAnErrorThatNamesHttpsToPlainHttp) {
  start();
  Client http_client = client();
  const auto refused = http_client.send({.target = "/hello"});
  ASSERT_TRUE(refused) << refused.error().message;
  EXPECT_EQ(refused->status, 400);
  EXPECT_THAT(parse_response_error(*refused).message, testing::HasSubstr("https://"));
}

TEST_F(Https, ServesPlainHttpToAllowedAddresses) {
  ASSERT_TRUE(allow_plain_http(*options.tls, "10.0.0.1, 127.0.0.1"));
  start();
  Client http_client = client();
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(http_client.send({.target = "/hello"})->body, "hello");
  EXPECT_EQ(secure().send({.target = "/hello"})->body, "hello");
}

TEST_F(Https, AllowsPlainHttpFromEverywhereOrOnlyFromAddresses) {
  EXPECT_TRUE(validate_plain_http_allowlist("all"));
  EXPECT_TRUE(validate_plain_http_allowlist(""));
  EXPECT_TRUE(validate_plain_http_allowlist("::1,10.0.0.1"));
  EXPECT_EQ(validate_plain_http_allowlist("localhost").error().code, Code::invalid_argument);
}

TEST_F(Https, ServesSmallAndLargeResponses) {
  start();
  Client http_client = secure();
  for (int i = 0; i < 3; ++i) {
    const auto hello = http_client.send({.target = "/hello"});
    ASSERT_TRUE(hello) << hello.error().message;
    EXPECT_EQ(hello->body, "hello");
  }
  const std::string large = random_bytes(3'000'000);
  const auto echoed = http_client.send({.method = "PUT", .target = "/echo", .body = large});
  ASSERT_TRUE(echoed) << echoed.error().message;
  EXPECT_TRUE(echoed->body == large);
  EXPECT_EQ(connection_count(), 1U);
}

TEST_F(Https, ReceivesManySmallRecordsThatArriveTogether) {
  start();
  RawClient raw(port());
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  const std::unique_ptr<SSL, decltype(&SSL_free)> session(SSL_new(context.get()), SSL_free);
  SSL_set_fd(session.get(), raw.socket());
  ASSERT_EQ(SSL_connect(session.get()), 1);
  const auto hold_back = [&](int on) { ::setsockopt(raw.socket(), IPPROTO_TCP, TCP_CORK, &on, sizeof on); };
  hold_back(1);
  for (const char c : "PUT /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 100\r\n\r\n" + std::string(100, 'x'))
    SSL_write(session.get(), &c, 1);
  hold_back(0);
  char response[4096];
  const int bytes_read = SSL_read(session.get(), response, sizeof response);
  ASSERT_GT(bytes_read, 0) << "the server neither answered nor closed";
  EXPECT_THAT(std::string(response, static_cast<std::size_t>(bytes_read)), testing::StartsWith("HTTP/1.1 201"));
}

TEST_F(Https, StreamsResponses) {
  start();
  Client http_client = secure();
  std::string all;
  EXPECT_TRUE(http_client.send_streaming({.target = "/stream"}, [&](std::string_view bytes) {
    all += bytes;
    return true;
  }));
  EXPECT_TRUE(all.ends_with("line 999\n"));
}

TEST_F(Https, RejectsAnUnknownAuthority) {
  start();
  TempDirectory elsewhere;
  const TestCertificateAuthority other(elsewhere.path());
  const auto refused = secure({.ca_file = other.ca_file()}).send({.target = "/hello"});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unauthenticated);
  EXPECT_THAT(refused.error().message, AllOf(HasSubstr(other.ca_file()), HasSubstr("--ca-file")));
}

TEST_F(Https, RejectsAnotherHostName) {
  authority.issue("server", "DNS:elsewhere.example.org");
  options.tls = *TlsContext::load(authority.certificate_file("server"), authority.key_file("server"));
  start();
  const auto refused = secure().send({.target = "/hello"});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unauthenticated);
  EXPECT_THAT(refused.error().message,
              HasReason("distrust_other_name", {{"names", "elsewhere.example.org"}, {"host", "127.0.0.1"}}));
}

TEST_F(Https, KeepsItsCertificateIfTheNewOneIsForAnotherHost) {
  start();
  authority.issue("server", "DNS:elsewhere.example.org");
  const auto reloaded = options.tls->reload();
  ASSERT_FALSE(reloaded);
  EXPECT_THAT(reloaded.error().message, HasSubstr("elsewhere.example.org"));
  EXPECT_TRUE(secure().send({.target = "/hello"}));
}

TEST_F(Https, ReloadsItsCertificateForNewConnections) {
  start();
  Client old = secure();
  EXPECT_TRUE(old.send({.target = "/hello"}));
  TempDirectory elsewhere;
  TestCertificateAuthority other(elsewhere.path());
  other.issue("server");
  for (const auto& [from, to] : {std::pair(other.certificate_file("server"), authority.certificate_file("server")),
                                 std::pair(other.key_file("server"), authority.key_file("server"))})
    ASSERT_TRUE(write_file(to, *read_file(from)));
  ASSERT_TRUE(options.tls->reload());
  EXPECT_TRUE(old.send({.target = "/hello"}));
  EXPECT_FALSE(secure().send({.target = "/hello"}));
  EXPECT_TRUE(secure({.ca_file = other.ca_file()}).send({.target = "/hello"}));
}

TEST_F(Https, KeepsItsCertificateIfTheNewOneIsInvalid) {
  start();
  ASSERT_TRUE(write_file(authority.key_file("server"), "no key"));
  const auto reloaded = options.tls->reload();
  ASSERT_FALSE(reloaded);
  EXPECT_THAT(reloaded.error().message, HasSubstr("server.key"));
  EXPECT_TRUE(secure().send({.target = "/hello"}));
}

TEST_F(Https, KeepsItsCertificateIfTheNewOneHasExpired) {
  start();
  authority.issue("server", "IP:127.0.0.1", -60);
  EXPECT_FALSE(options.tls->reload());
  EXPECT_TRUE(secure().send({.target = "/hello"}));
}

TEST_F(Https, ExplainsHowToTrustACertificate) {
  authority.issue("server", "IP:127.0.0.1", -60);
  options.tls = *TlsContext::load(authority.certificate_file("server"), authority.key_file("server"));
  start();
  const auto expired = secure().send({.target = "/hello"});
  ASSERT_FALSE(expired);
  EXPECT_THAT(expired.error(), HasReason("distrust_expired"));
}

TEST_F(HttpClient, ReportsAServerWithoutTls) {
  start();
  const auto response =
      Client::create({.url = "https://127.0.0.1:" + std::to_string(port())})->send({.target = "/hello"});
  ASSERT_FALSE(response);
  EXPECT_THAT(response.error(), testing::AnyOf(HasReason("http_server_has_no_https"), HasReason("http_try_plain")));
}

TEST_F(HttpClient, ChoosesATokenForEachConnectionBeforeItsRequest) {
  start();
  std::vector<std::string> channels;
  Client http_client = *Client::create({.url = "http://127.0.0.1:" + std::to_string(port()),
                                        .connection_authenticator = [&](const UnauthenticatedSender& send_request,
                                                                        const std::string& channel) -> std::string {
                                          channels.push_back(channel);
                                          EXPECT_EQ(send_request({.target = "/hello"})->body, "hello");
                                          return "token";
                                        }});
  EXPECT_TRUE(http_client.send({.target = "/hello"}));
  EXPECT_TRUE(http_client.send({.target = "/hello"}));
  EXPECT_THAT(channels, testing::ElementsAre("address 127.0.0.1 " + std::to_string(port())));
}

TEST_F(Https, RejectsACertificateWithoutItsKey) {
  authority.issue("other");
  EXPECT_FALSE(TlsContext::load(authority.certificate_file("server"), authority.key_file("other")));
  EXPECT_FALSE(TlsContext::load(authority.certificate_file("absent"), authority.key_file("server")));
  EXPECT_FALSE(TlsContext::load(authority.certificate_file("server"), authority.key_file("server"), "/absent/ca.pem"));
}

TEST_F(Https, RequiresClientCertificatesIfItHasAnAuthorityForThem) {
  options.tls =
      *TlsContext::load(authority.certificate_file("server"), authority.key_file("server"), authority.ca_file());
  start();
  const auto refused = secure().send({.target = "/hello"});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unauthenticated);
  EXPECT_THAT(refused.error().message, HasSubstr("--cert-file"));
  authority.issue("client");
  const std::string certificate = authority.certificate_file("client"), key = authority.key_file("client");
  const auto response = secure({.certificate_file = certificate, .key_file = key}).send({.target = "/hello"});
  ASSERT_TRUE(response) << response.error().message;
  EXPECT_EQ(response->body, "hello");
  for (const auto& [cert_file, key_file] :
       {std::pair(certificate, std::string()), std::pair(certificate, authority.key_file("server"))}) {
    const auto created =
        Client::create({.url = "https://127.0.0.1:1", .certificate_file = cert_file, .key_file = key_file});
    ASSERT_FALSE(created);
    EXPECT_EQ(created.error().code, Code::invalid_argument);
  }
}

TEST_F(Https, HandlesClientsOfOtherProtocols) {
  options.limits.header_timeout = milliseconds(60);
  start();
  RawClient plain(port());
  plain.send("GET /hello HTTP/1.1\r\nHost: a\r\n\r\n");
  plain.read_to_end();
  RawClient silent(port());
  advance_clock_until_readable(silent);
  EXPECT_TRUE(silent.is_at_eof());
  EXPECT_TRUE(secure().send({.target = "/hello"}));
}

TEST_F(Https, StopsImmediatelyAfterAStream) {
  std::promise<void> stop_begins;
  auto started = stop_begins.get_future();
  const auto gate = std::make_shared<asio::steady_timer>(io, asio::steady_timer::time_point::max());
  router.add(Method::get, "/events", [&](Request&) -> Task<Response> {
    co_return Response(200).set_body_producer([&](StreamWriter& writer) -> Task<> {
      (void)co_await writer.write("first\n");
      stop_begins.set_value();
      boost::system::error_code error;
      co_await gate->async_wait(asio::redirect_error(asio::use_awaitable, error));
    });
  });
  start();
  std::string all;
  Client http_client = secure();  // this client keeps its connection open
  std::thread reading([&] {
    EXPECT_TRUE(http_client.send_streaming({.target = "/events"}, [&](std::string_view bytes) {
      all += bytes;
      return true;
    }));
  });
  started.get();
  auto stopping = stop_async(seconds(1000));
  stopped = true;
  wait_until([&] {
    asio::post(io, [gate] { gate->cancel(); });
    return stopping.wait_for(milliseconds(1)) == std::future_status::ready;
  });
  reading.join();
  EXPECT_EQ(all, "first\n");
}

}  // namespace
}  // namespace cc::http
