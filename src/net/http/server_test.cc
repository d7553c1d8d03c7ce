#include "net/http/server.h"

#include <atomic>

#include <boost/asio/redirect_error.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/mutex.h"
#include "net/http/server_test_base.h"

namespace cc::http {
namespace {

using ::testing::HasSubstr;

std::string get(std::string_view target, std::string_view headers = "") {
  return fmt::format("GET {} HTTP/1.1\r\nHost: test\r\n{}\r\n", target, headers);
}
std::string put(std::string_view target, std::string_view body, std::string_view headers = "") {
  return fmt::format("PUT {} HTTP/1.1\r\nHost: test\r\nContent-Length: {}\r\n{}\r\n{}", target, body.size(), headers,
                     body);
}
std::string body_error_code(const RawResponse& response) {
  boost::system::error_code error;
  const auto json = boost::json::parse(response.body, error);
  if (error) return "no JSON: " + response.body;
  EXPECT_EQ(json.at("request_id").as_string(), response.header("X-Request-Id"));
  return std::string(json.at("error").at("code").as_string());
}

struct HttpServer : ServerTest {
  HttpServer() {
    add_route(Method::get, "/hello", [](Request&) { return Response::text(200, "hello"); });
    add_route(Method::put, "/echo", [](Request& request) { return Response::text(200, request.body); });
    add_route(Method::post, "/echo", [](Request& request) { return Response::text(200, request.body); });
    add_route(Method::get, "/header/{name}", [](Request& request) {
      return Response::text(200, std::string(request.header(request.path_params[0])));
    });
    add_route(Method::get, "/who", [](Request& request) {
      return Response::text(200, fmt::format("{} {} {} {}", to_string(request.method), request.target,
                                             request.remote_address, request.request_id));
    });
    add_route(Method::delete_, "/nothing", [](Request&) { return Response(204); });
    add_route(Method::get, "/unchanged",
              [](Request&) { return Response(304).add_header("ETag", "\"1\"").set_body("never sent"); });
    add_route(Method::get, "/throws", [](Request&) -> Response { throw std::runtime_error("as the test wants"); });
    add_route(Method::get, "/large", [](Request&) { return Response::text(200, std::string(8u << 20, 'x')); });
    options.compression_enabled = false;
  }
};

TEST_F(HttpServer, AnswersAndKeepsTheConnection) {
  start();
  RawClient client(port());
  for (int i = 0; i < 3; ++i) {
    const RawResponse response = client.round_trip(get("/hello"));
    EXPECT_EQ(response.status, 200U);
    EXPECT_EQ(response.body, "hello");
    EXPECT_EQ(response.header("Content-Type"), "text/plain; charset=utf-8");
    EXPECT_EQ(response.header("X-Content-Type-Options"), "nosniff");
    EXPECT_EQ(response.header("Cache-Control"), "private, no-cache");
    EXPECT_EQ(response.header("Content-Length"), "5");
    EXPECT_FALSE(response.has_header("Connection"));
  }
}

TEST_F(HttpServer, SendsADate) {
  start();
  RawClient client(port());
  EXPECT_THAT(client.round_trip(get("/hello")).header("Date"),
              ::testing::MatchesRegex("[A-Z][a-z]+, [0-9]+ [A-Z][a-z]+ [0-9]+ [0-9:]+ GMT"));
}

TEST_F(HttpServer, GivesEachRequestAnId) {
  start();
  RawClient client(port());
  const std::string first = client.round_trip(get("/hello")).header("X-Request-Id");
  const std::string second = client.round_trip(get("/hello")).header("X-Request-Id");
  EXPECT_FALSE(first.empty());
  EXPECT_NE(first, second);
  EXPECT_EQ(client.round_trip(get("/hello", "X-Request-Id: my-request.1_A\r\n")).header("X-Request-Id"),
            "my-request.1_A");
  EXPECT_THAT(client.round_trip(get("/who", "X-Request-Id: mine\r\n")).body, "GET /who 127.0.0.1 mine");
  for (const std::string& bad : {std::string("a b"), std::string("a\"b"), std::string(65, 'a')}) {
    EXPECT_NE(client.round_trip(get("/hello", fmt::format("X-Request-Id: {}\r\n", bad))).header("X-Request-Id"), bad);
  }
}

TEST_F(HttpServer, PassesHeaderFieldsToHandlers) {
  start();
  RawClient client(port());
  EXPECT_EQ(client.round_trip(get("/header/x-thing", "X-THING:  some value \r\n")).body, "some value");
  EXPECT_EQ(client.round_trip(get("/header/x-other")).body, "");
}

TEST_F(HttpServer, AnswersPipelinedRequestsInOrder) {
  start();
  RawClient client(port());
  std::string all;
  for (int i = 0; i < 500; ++i)
    all += put("/echo", std::to_string(i));
  client.send(all);
  for (int i = 0; i < 500; ++i)
    ASSERT_EQ(client.read_response().body, std::to_string(i));
}

TEST_F(HttpServer, LetsOthersRunDuringAPipeline) {
  std::promise<void> release;
  std::atomic<int> handled = 0, before_the_other = 0;
  add_route(Method::get, "/hold", [&](Request&) {
    release.get_future().wait();
    return Response(204);
  });
  add_route(Method::get, "/count", [&](Request&) {
    ++handled;
    return Response(204);
  });
  add_route(Method::get, "/other", [&](Request&) {
    before_the_other = handled.load();
    return Response(204);
  });
  start();
  RawClient eager(port()), other(port());
  EXPECT_EQ(other.round_trip(get("/hello")).status, 200U);
  std::string all = get("/hold");
  for (int i = 0; i < 1000; ++i)
    all += get("/count");
  eager.send(all);
  other.send(get("/other"));
  release.set_value();
  EXPECT_EQ(other.read_response().status, 204U);
  for (int i = 0; i < 1001; ++i)
    ASSERT_EQ(eager.read_response().status, 204U);
  EXPECT_LT(before_the_other, 200);
}

TEST_F(HttpServer, AnswersPipelinedRequestsInOrderWhenTheFirstWaits) {
  asio::steady_timer never(io, asio::steady_timer::time_point::max());
  router.add(Method::get, "/wait", [&never](Request&) -> Task<Response> {
    boost::system::error_code ignored;
    co_await never.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
    co_return Response::text(200, "waited");
  });
  add_route(Method::get, "/wake", [&never](Request&) {
    never.cancel();
    return Response(204);
  });
  start();
  RawClient client(port());
  client.send(get("/wait") + get("/hello"));
  RawClient other(port());
  RawResponse woken;
  // The first request may not have reached its handler yet: repeat wake() until it has.
  pollfd readable{.fd = client.socket(), .events = POLLIN, .revents = 0};
  do {
    EXPECT_EQ(other.round_trip(get("/wake")).status, 204U);
  } while (::poll(&readable, 1, 1) == 0);
  EXPECT_EQ(client.read_response().body, "waited");
  EXPECT_EQ(client.read_response().body, "hello");
}

TEST_F(HttpServer, AcceptsARequestByteByByte) {
  start();
  RawClient client(port());
  client.send_byte_by_byte(put("/echo", "one at a time") + get("/hello"));
  EXPECT_EQ(client.read_response().body, "one at a time");
  EXPECT_EQ(client.read_response().body, "hello");
  client.send_byte_by_byte(
      "PUT /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"
      "3;name=value\r\nabc\r\n0a\r\n0123456789\r\n0\r\nTrailer: x\r\n\r\n");
  EXPECT_EQ(client.read_response().body, "abc0123456789");
}

TEST_F(HttpServer, AcceptsAChunkedBodyAndTheNextRequest) {
  start();
  RawClient client(port());
  client.send("POST /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n" +
              get("/hello"));
  EXPECT_EQ(client.read_response().body, "hello");
  EXPECT_EQ(client.read_response().body, "hello");
}

TEST_F(HttpServer, IgnoresTrailers) {
  add_route(Method::post, "/authorization",
            [](Request& request) { return Response::text(200, std::string(request.header("Authorization"))); });
  start();
  RawClient client(port());
  EXPECT_EQ(client
                .round_trip("POST /authorization HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n"
                            "1\r\nx\r\n0\r\nAuthorization: Bearer stolen\r\n\r\n")
                .body,
            "");
}

TEST_F(HttpServer, AcceptsALargeBodyWithLengthOrInChunks) {
  start();
  std::string body;
  for (int i = 0; body.size() < 3'000'000; ++i)
    body += std::to_string(i) + ",";
  RawClient client(port());
  EXPECT_TRUE(client.round_trip(put("/echo", body)).body == body);
  std::string chunked = "PUT /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n";
  for (std::size_t at = 0, size = 1; at < body.size(); at += size, size = size * 3 % 70'001 + 1) {
    const std::string chunk = body.substr(at, size);
    chunked += fmt::format("{:X}\r\n{}\r\n", chunk.size(), chunk);
  }
  EXPECT_TRUE(client.round_trip(chunked + "0\r\n\r\n").body == body);
}

TEST_F(HttpServer, SendsALargeBodyToASlowClient) {
  start();
  RawClient client(port());
  client.send(get("/large"));
  client.send(get("/hello"));
  EXPECT_EQ(client.read_response().body.size(), 8u << 20);
  EXPECT_EQ(client.read_response().body, "hello");
}

TEST_F(HttpServer, AnswersHeadWithoutABody) {
  start();
  RawClient client(port());
  const RawResponse response = client.round_trip("HEAD /hello HTTP/1.1\r\nHost: a\r\n\r\n", true);
  EXPECT_EQ(response.status, 200U);
  EXPECT_EQ(response.header("Content-Length"), "5");
  EXPECT_EQ(client.round_trip("HEAD /absent HTTP/1.1\r\nHost: a\r\n\r\n", true).status, 404U);
  EXPECT_EQ(client.round_trip(get("/hello")).body, "hello");
}

TEST_F(HttpServer, SendsNoBodyWithAStatusThatHasNone) {
  start();
  RawClient client(port());
  const RawResponse nothing = client.round_trip("DELETE /nothing HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_EQ(nothing.status, 204U);
  EXPECT_FALSE(nothing.has_header("Content-Length"));
  const RawResponse unchanged = client.round_trip(get("/unchanged"));
  EXPECT_EQ(unchanged.status, 304U);
  EXPECT_EQ(unchanged.header("ETag"), "\"1\"");
  EXPECT_EQ(client.round_trip(get("/hello")).body, "hello");
}

TEST_F(HttpServer, SendsContinueToAClientThatExpectsIt) {
  start();
  RawClient client(port());
  client.send("PUT /echo HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n");
  EXPECT_EQ(client.read_until("\r\n\r\n"), "HTTP/1.1 100 Continue\r\n\r\n");
  EXPECT_EQ(client.round_trip("body").body, "body");
  EXPECT_EQ(client.round_trip(put("/echo", "sent at once", "Expect: 100-continue\r\n")).body, "sent at once");
}

TEST_F(HttpServer, RejectsABodyBeforeItIsSentIfNoHandlerReadsIt) {
  start();
  RawClient client(port());
  client.send("PUT /absent HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n");
  EXPECT_EQ(client.read_response().status, 404U);
  RawClient large(port());
  large.send("PUT /echo HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 99999999\r\n\r\n");
  EXPECT_EQ(large.read_response().status, 413U);
  RawClient other(port());
  EXPECT_EQ(other.round_trip(put("/echo", "x", "Expect: miracles\r\n")).status, 417U);
}

TEST_F(HttpServer, ClosesOnRequest) {
  start();
  RawClient client(port());
  const RawResponse response = client.round_trip(get("/hello", "Connection: close\r\n"));
  EXPECT_EQ(response.body, "hello");
  EXPECT_EQ(response.header("Connection"), "close");
  EXPECT_TRUE(client.is_at_eof());
}

TEST_F(HttpServer, SupportsHttp10) {
  start();
  RawClient once(port());
  const RawResponse response = once.round_trip("GET /hello HTTP/1.0\r\n\r\n");
  EXPECT_EQ(response.body, "hello");
  EXPECT_EQ(response.header("Connection"), "close");
  EXPECT_TRUE(once.is_at_eof());
  RawClient persistent(port());
  EXPECT_EQ(persistent.round_trip("GET /hello HTTP/1.0\r\nConnection: keep-alive\r\n\r\n").header("Connection"),
            "keep-alive");
  EXPECT_EQ(persistent.round_trip("GET /hello HTTP/1.0\r\n\r\n").body, "hello");
}

TEST_F(HttpServer, AnswersAClientThatHasClosedItsSendingSide) {
  start();
  RawClient client(port());
  client.send(get("/hello") + get("/hello"));
  client.shutdown_write();
  EXPECT_EQ(client.read_response().body, "hello");
  EXPECT_EQ(client.read_response().body, "hello");
  EXPECT_TRUE(client.is_at_eof());
}

TEST_F(HttpServer, Returns404ForUnknownPaths) {
  start();
  RawClient client(port());
  const RawResponse response = client.round_trip(get("/absent"));
  EXPECT_EQ(response.status, 404U);
  EXPECT_EQ(body_error_code(response), "not_found");
  EXPECT_EQ(client.round_trip(get("/hello")).status, 200U);
}

TEST_F(HttpServer, RejectsInvalidUtf8BeforeTheHandler) {
  start();
  RawClient client(port());
  for (const char* target : {"/header/%FF", "/header/\xff", "/hello?a=%FF", "/hello?\xc3", "/absent/\xff"}) {
    const RawResponse response = client.round_trip(get(target));
    EXPECT_EQ(response.status, 400U) << target;
    EXPECT_EQ(body_error_code(response), "invalid_argument") << target;
  }
  EXPECT_EQ(client.round_trip(get("/hello?a=中")).body, "hello");
}

TEST_F(HttpServer, Returns405WithTheAllowedMethods) {
  start();
  RawClient client(port());
  const RawResponse response = client.round_trip("DELETE /echo HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_EQ(response.status, 405U);
  EXPECT_EQ(response.header("Allow"), "PUT, POST, OPTIONS");
  EXPECT_EQ(client.round_trip("PATCH /echo HTTP/1.1\r\nHost: a\r\n\r\n").status, 405U);
  const RawResponse options = client.round_trip("OPTIONS /echo HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_EQ(options.status, 204U);
  EXPECT_EQ(options.header("Allow"), "PUT, POST, OPTIONS");
}

TEST_F(HttpServer, RejectsUnknownMethods) {
  start();
  RawClient client(port());
  const RawResponse response = client.round_trip("BREW /hello HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_EQ(response.status, 501U);
  EXPECT_EQ(body_error_code(response), "invalid_argument");
  EXPECT_TRUE(client.is_at_eof());
}

TEST_F(HttpServer, AcceptsAbsoluteTargets) {
  start();
  RawClient client(port());
  EXPECT_EQ(client.round_trip(get("http://example.org:80/hello?x=1")).body, "hello");
  EXPECT_EQ(client.round_trip(get("HTTP://example.org")).status, 404U);
}

TEST_F(HttpServer, IgnoresTheFragmentOfATarget) {
  start();
  RawClient client(port());
  EXPECT_THAT(client.round_trip(get("/who?x=1#part")).body, HasSubstr(" /who?x=1 "));
}

TEST_F(HttpServer, Returns500AfterAnExceptionAndKeepsTheConnection) {
  start();
  RawClient client(port());
  const RawResponse response = client.round_trip(get("/throws"));
  EXPECT_EQ(response.status, 500U);
  EXPECT_EQ(body_error_code(response), "internal");
  EXPECT_THAT(response.body, ::testing::Not(HasSubstr("as the test wants")));
  EXPECT_EQ(client.round_trip(get("/hello")).status, 200U);
}

TEST_F(HttpServer, ReportsEachResponse) {
  std::vector<std::string> seen;
  Mutex mutex;  // guards `seen`
  options.on_response = [&](std::string_view route, Method method, unsigned status,
                            std::optional<std::chrono::nanoseconds> duration) {
    const MutexLock lock(mutex);
    seen.push_back(fmt::format("{} {} {} {}", to_string(method), route, status, duration ? duration->count() : -1));
  };
  add_route(Method::get, "/takes/{ms}", [&](Request& request) {
    clock.advance(std::chrono::milliseconds(std::stoi(request.path_params[0])));
    return Response(204);
  });
  add_route(Method::get, "/waits", [&](Request& request) {
    std::ignore = request.start_long_poll(SteadyTime::max());
    clock.advance(std::chrono::minutes(1));
    return Response(304);
  });
  start();
  RawClient client(port());
  client.round_trip(get("/takes/7"));
  client.round_trip(get("/waits"));
  client.round_trip(get("/absent"));
  client.round_trip(get("/hello", "Connection: close\r\n"));
  client.read_to_end();
  client.close();
  stop(std::chrono::seconds(20));
  EXPECT_THAT(seen, ::testing::ElementsAre("GET /takes/{ms} 204 7000000", "GET /waits 304 -1", "GET  404 0",
                                           "GET /hello 200 0"));
}

TEST_F(HttpServer, ReportsThatThePortIsInUse) {
  asio::io_context other_io;
  asio::ip::tcp::acceptor other(other_io, {asio::ip::make_address("127.0.0.1"), 0});
  options.port = other.local_endpoint().port();
  options.port_setting_name = "the.setting";
  const auto refused = Server::listen(io, options, router, usage, clock);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unavailable);
  EXPECT_THAT(refused.error().message, HasSubstr(std::to_string(options.port)));
  EXPECT_THAT(refused.error().message, HasSubstr("the.setting"));
}

TEST_F(HttpServer, NamesTheSettingOfAnAddressThatIsNotLocal) {
  options.host = "192.0.2.1";  // address reserved for documentation
  options.port = 0;
  const auto refused = Server::listen(io, options, router, usage, clock);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("server.host"));
  EXPECT_THAT(refused.error().message, Not(HasSubstr("port")));
}

TEST_F(HttpServer, SharesItsPortWithOtherThreadsOfTheProcess) {
  start();
  options.port = port();
  asio::io_context other_io;
  EXPECT_TRUE(Server::listen(other_io, options, router, usage, clock));
}

}  // namespace
}  // namespace cc::http
