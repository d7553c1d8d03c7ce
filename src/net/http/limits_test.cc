// Requests that a server rejects: too large, too slow, malformed, ambiguous.
#include <atomic>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/http/server_test_base.h"

namespace cc::http {
namespace {

using std::chrono::milliseconds;
using ::testing::AnyOf;
using ::testing::HasSubstr;

struct HttpLimits : ServerTest {
  HttpLimits() {
    options.limits.max_header_bytes = 4096;
    options.limits.max_body_bytes = 10'000;
    add_route(Method::get, "/hello", [](Request&) { return Response::text(200, "hello"); });
    add_route(Method::put, "/echo", [](Request& request) { return Response::text(200, request.body); });
    add_route(Method::get, "/large", [](Request&) { return Response::text(200, std::string(64u << 20, 'x')); });
  }

  // The status of the response to `bytes`; the server must then close the connection.
  unsigned rejection(std::string_view bytes, bool late = false) {
    RawClient client(port());
    client.send(bytes);
    if (late) advance_clock_until_readable(client);
    const RawResponse response = client.read_response();
    EXPECT_EQ(response.header("Connection"), "close") << bytes.substr(0, 200);
    EXPECT_EQ(response.header("Content-Type"), "application/json") << bytes.substr(0, 200);
    EXPECT_FALSE(response.header("X-Request-Id").empty());
    EXPECT_FALSE(response.has_header("Retry-After")) << "a client that sent it again would be refused again";
    EXPECT_TRUE(client.is_at_eof()) << bytes.substr(0, 200);
    return response.status;
  }
};

TEST_F(HttpLimits, RejectsLargeHeaders) {
  start();
  EXPECT_EQ(rejection("GET /hello HTTP/1.1\r\nHost: a\r\nX-Large: " + std::string(5000, 'x') + "\r\n\r\n"), 431U);
  EXPECT_EQ(rejection("GET /hello HTTP/1.1\r\nHost: a\r\nX-Large: " + std::string(5000, 'x')), 431U);
  std::string many = "GET /hello HTTP/1.1\r\nHost: a\r\n";
  for (int i = 0; i < 101; ++i)
    many += fmt::format("A{}: b\r\n", i);
  EXPECT_EQ(rejection(many + "\r\n"), 431U);
}

TEST_F(HttpLimits, AcceptsHeadersUpToTheLimit) {
  start();
  RawClient client(port());
  std::string request = "GET /hello HTTP/1.1\r\nHost: a\r\nX-Large: ";
  request += std::string(4096 - request.size() - 4, 'x') + "\r\n\r\n";
  ASSERT_EQ(request.size(), 4096U);
  EXPECT_EQ(client.round_trip(request).status, 200U);
  std::string many = "GET /hello HTTP/1.1\r\nHost: a\r\n";
  for (int i = 0; i < 99; ++i)
    many += fmt::format("A{}: b\r\n", i);
  EXPECT_EQ(client.round_trip(many + "\r\n").status, 200U);
}

TEST_F(HttpLimits, RejectsLongTargets) {
  start();
  EXPECT_EQ(rejection("GET /" + std::string(3000, 'x') + " HTTP/1.1\r\nHost: a\r\n\r\n"), 414U);
  EXPECT_EQ(rejection("GET /" + std::string(9000, 'x')), 414U);
}

TEST_F(HttpLimits, RejectsLargeBodiesBeforeTheyAreSent) {
  start();
  EXPECT_EQ(rejection("PUT /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 10001\r\n\r\n"), 413U);
  EXPECT_EQ(rejection("PUT /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 18446744073709551615\r\n\r\n"), 413U);
  EXPECT_EQ(rejection("PUT /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2711\r\n"), 413U);
  EXPECT_EQ(rejection("PUT /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2710\r\n" +
                      std::string(10'000, 'x') + "\r\n1\r\n"),
            413U);
}

TEST_F(HttpLimits, AcceptsBodiesUpToTheLimit) {
  start();
  RawClient client(port());
  const std::string body(10'000, 'x');
  EXPECT_EQ(client.round_trip("PUT /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 10000\r\n\r\n" + body).body, body);
  EXPECT_EQ(client
                .round_trip("PUT /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2710\r\n" + body +
                            "\r\n0\r\n\r\n")
                .body,
            body);
}

TEST_F(HttpLimits, DeliversTheErrorToAClientThatSendsItsWholeLargeBody) {
  start();
  RawClient client(port());
  client.send("PUT /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n");
  client.send(std::string(1'000'000, 'x'));
  EXPECT_EQ(client.read_response().status, 413U);
}

TEST_F(HttpLimits, RejectsBodiesWithTwoLengths) {
  start();
  const std::string start_line = "PUT /echo HTTP/1.1\r\nHost: a\r\n";
  const std::string smuggled = "0\r\n\r\nGET /hello HTTP/1.1\r\nHost: a\r\n\r\n";
  for (const char* fields : {
           "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n",
           "Transfer-Encoding: chunked\r\nContent-Length: 5\r\n",
           "Content-Length: 5\r\nContent-Length: 6\r\n",
           "Content-Length: 5\r\nContent-Length: 5\r\n",
           "Content-Length: 5, 5\r\n",
           "Content-Length: 5,6\r\n",
           "Content-Length: +5\r\n",
           "Content-Length: -5\r\n",
           "Content-Length: 0x5\r\n",
           "Content-Length: 5 5\r\n",
           "Content-Length: \r\n",
           "Content-Length: 99999999999999999999999999\r\n",
           "Content-Length : 5\r\n",
           "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n",
           "Transfer-Encoding : chunked\r\n",
           "Transfer-Encoding:\r\n chunked\r\n",
           "Content-Length: 5\r\n\tTransfer-Encoding: chunked\r\n",
       }) {
    EXPECT_EQ(rejection(start_line + fields + "\r\n" + smuggled), 400U) << fields;
  }
  for (const char* fields : {
           "Transfer-Encoding: gzip, chunked\r\n",
           "Transfer-Encoding: chunked, gzip\r\n",
           "Transfer-Encoding: identity\r\n",
           "Transfer-Encoding: xchunked\r\n",
           "Transfer-Encoding: chunked, chunked\r\n",
           "Transfer-Encoding: \"chunked\"\r\n",
       }) {
    EXPECT_THAT(rejection(start_line + fields + "\r\n" + smuggled), AnyOf(400U, 501U)) << fields;
  }
  EXPECT_EQ(rejection("PUT /echo HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n" + smuggled), 400U);
}

TEST_F(HttpLimits, RejectsInvalidChunks) {
  start();
  const std::string head = "PUT /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n";
  for (const char* chunks : {
           "g\r\n",
           "-1\r\n",
           " 5\r\nhello\r\n",
           "0x5\r\nhello\r\n\r\n",
           "\r\n",
           ";\r\n",
           "5\r\nhelloX\r\n0\r\n\r\n",
           "5\r\nhello\n0\r\n\r\n",
           "ffffffffffffffffff\r\n",
           "5;a=\"\r\n\"\r\nhello\r\n0\r\n\r\n",
           "0\r\nTrailer\r\n\r\n",
       }) {
    EXPECT_THAT(rejection(head + chunks), AnyOf(400U, 413U)) << chunks;
  }
  EXPECT_EQ(rejection(head + "5;" + std::string(30'000, 'x')), 431U);
}

TEST_F(HttpLimits, RejectsOtherProtocols) {
  start();
  using namespace std::string_literals;
  for (const std::string& bytes : {
           "\x16\x03\x01\x02\x00\x01\x00\x01"s,
           "\0\0\0\0"s,
           " GET /hello HTTP/1.1\r\n\r\n"s,
           "GET /hello HTTP/1.1\n\n"s,
           "GET /hello HTTP/1.1\r\nHost: a\n\r\n"s,
           "GET\r\n\r\n"s,
           "GET /hello\r\n\r\n"s,
           "GET  /hello HTTP/1.1\r\nHost: a\r\n\r\n"s,
           "GET /hel\0lo HTTP/1.1\r\nHost: a\r\n\r\n"s,
           "GET /hel\x01lo HTTP/1.1\r\nHost: a\r\n\r\n"s,
           "GET hello HTTP/1.1\r\nHost: a\r\n\r\n"s,
           "GET /hello HTTP/1.1\r\nHost: a\r\nA\0B: c\r\n\r\n"s,
           "GET /hello HTTP/1.1\r\nHost: a\r\nA: b\0c\r\n\r\n"s,
           "GET /hello HTTP/1.1\r\nHost: a\r\nA: b\rc\r\n\r\n"s,
           "GET /hello HTTP/1.1\r\nHost: a\r\n: b\r\n\r\n"s,
           "GET /hello HTTP/1.1\r\nHost: a\r\nnocolon\r\n\r\n"s,
           "GET /hello HTTP/1.1\r\nHost: a\r\nA : b\r\n\r\n"s,
           "GET /hello HTTP/1.1\r\nHost: a\r\nA: b\r\n folded\r\n\r\n"s,
           "GET /hello HTTP/1.1\r\n Host: a\r\n\r\n"s,
           "GET /hello HTTP/1.1\r\nHost: a\r\nConnection: ,=\r\n\r\n"s,
       }) {
    EXPECT_EQ(rejection(bytes), 400U) << ::testing::PrintToString(bytes);
  }
  EXPECT_THAT(rejection("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), AnyOf(400U, 505U));
  EXPECT_THAT(rejection("GET /hello HTTP/1.2\r\nHost: a\r\n\r\n"), AnyOf(400U, 505U));
  EXPECT_THAT(rejection("GET /hello HTTP/x\r\nHost: a\r\n\r\n"), AnyOf(400U, 505U));
}

TEST_F(HttpLimits, RequiresExactlyOneHost) {
  start();
  EXPECT_EQ(rejection("GET /hello HTTP/1.1\r\n\r\n"), 400U);
  EXPECT_EQ(rejection("GET /hello HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n"), 400U);
  EXPECT_EQ(rejection("GET /hello HTTP/1.1\r\nHost: a/b\r\n\r\n"), 400U);
  EXPECT_EQ(rejection("GET /hello HTTP/1.1\r\nHost: a, b\r\n\r\n"), 400U);
  RawClient client(port());
  EXPECT_EQ(client.round_trip("GET /hello HTTP/1.1\r\nHost: [::1]:8848\r\n\r\n").status, 200U);
}

TEST_F(HttpLimits, IgnoresEmptyLinesBeforeARequest) {
  start();
  RawClient client(port());
  EXPECT_EQ(client.round_trip("\r\n\r\nGET /hello HTTP/1.1\r\nHost: a\r\n\r\n").status, 200U);
  client.send_byte_by_byte("\r\nGET /hello HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_EQ(client.read_response().status, 200U);
}

TEST_F(HttpLimits, ReportsATimeoutWhileReceivingAHeader) {
  options.limits.header_timeout = milliseconds(60);
  start();
  EXPECT_EQ(rejection("GET /hello HTTP/1.1\r\nHost: a\r\nX-Slow", true), 408U);
}

TEST_F(HttpLimits, DoesNotExtendTheTimeoutForSlowBytes) {
  options.limits.header_timeout = milliseconds(100);
  options.limits.max_header_bytes = 64u << 20;  // the number of bytes received before the sweep depends on the machine
  start();
  RawClient client(port());
  client.send("GET /hello HTTP/1.1\r\nHost: a\r\nX-Slow: ");
  wait_until([&] {
    clock.advance(milliseconds(20));
    client.send("x");
    return client.is_readable();
  });
  EXPECT_EQ(client.read_until("\r\n"), "HTTP/1.1 408 Request Timeout\r\n");
}

TEST_F(HttpLimits, StartsATimeoutWithItsPhaseAndNotWithTheLastSweep) {
  options.limits.idle_timeout = std::chrono::seconds(2000);
  options.limits.header_timeout = std::chrono::seconds(1000);
  options.limits.body_timeout = milliseconds(40);
  start();
  RawClient client(port());
  EXPECT_EQ(client.round_trip("GET /hello HTTP/1.1\r\nHost: a\r\n\r\n").status, 200U);
  std::promise<void> release;
  asio::post(io, [&] { release.get_future().wait(); });  // blocks the thread
  client.send("GET /hello HTTP/1.1\r\n");
  clock.advance(std::chrono::seconds(1100));
  release.set_value();
  advance_clock_and_check_timeouts(milliseconds(40));
  EXPECT_EQ(client.round_trip("Host: a\r\n\r\n").status, 200U);
}

TEST_F(HttpLimits, ReportsATimeoutWhileReceivingABody) {
  options.limits.body_timeout = milliseconds(60);
  start();
  EXPECT_EQ(rejection("PUT /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\nhalf", true), 408U);
}

TEST_F(HttpLimits, ClosesIdleConnectionsWithoutAResponse) {
  options.limits.idle_timeout = milliseconds(60);
  start();
  RawClient never(port()), once(port());
  EXPECT_EQ(once.round_trip("GET /hello HTTP/1.1\r\nHost: a\r\n\r\n").status, 200U);
  for (RawClient* client : {&never, &once}) {
    advance_clock_until_readable(*client);
    EXPECT_TRUE(client->is_at_eof());
  }
}

TEST_F(HttpLimits, ClosesConnectionsOfClientsThatDoNotReceive) {
  options.limits.write_timeout = milliseconds(60);
  start();
  RawClient client(port());
  client.send("GET /large HTTP/1.1\r\nHost: a\r\n\r\n");
  client.read_until("\r\n\r\n");
  wait_until([&] {
    clock.advance(milliseconds(20));
    return connection_count() == 0;
  });
  EXPECT_LT(client.read_to_end().size(), 64u << 20);
}

TEST_F(HttpLimits, RenewsTheTimeoutForEachPartOfALargeResponse) {
  options.limits.write_timeout = milliseconds(160);
  options.limits.body_timeout = milliseconds(40);
  start();
  RawClient client(port());
  client.send("GET /large HTTP/1.1\r\nHost: a\r\n\r\n");
  client.read_until("\r\n\r\n");
  for (int i = 0; i < 16; ++i) {
    EXPECT_EQ(client.read_bytes(4u << 20).size(), 4u << 20);
    connection_count();  // the kernel has accepted connections for the free places
    advance_clock_and_check_timeouts(milliseconds(40));
  }
  EXPECT_EQ(client.round_trip("GET /hello HTTP/1.1\r\nHost: a\r\n\r\n").body, "hello");
}

TEST_F(HttpLimits, LimitsTheMemoryOfAllBodies) {
  options.limits.max_body_bytes = 1u << 20;
  usage.request_memory.max_bytes = 100'000;
  start();
  const auto put = [](std::size_t size, std::size_t sent) {
    return fmt::format("PUT /echo HTTP/1.1\r\nHost: a\r\nContent-Length: {}\r\n\r\n{}", size, std::string(sent, 'x'));
  };
  RawClient first(port());
  first.send(put(70'000, 60'000));
  wait_until([&] { return usage.request_memory.used_bytes == 60'000; });
  RawClient second(port());
  const RawResponse refused = second.round_trip(put(20'000, 20'000));
  EXPECT_EQ(refused.status, 503U);
  EXPECT_EQ(refused.header("Retry-After"), "1");
  RawClient small(port());
  EXPECT_EQ(small.round_trip(put(16'000, 16'000)).status, 200U) << "a part is for small ones";
  EXPECT_EQ(first.round_trip(std::string(10'000, 'x')).body, std::string(70'000, 'x')) << "who came first is unharmed";
  wait_until([&] { return usage.request_memory.used_bytes == 0; });
  EXPECT_EQ(small.round_trip(put(50'000, 50'000)).status, 200U);
  wait_until([&] { return usage.request_memory.used_bytes == 0; });
}

TEST_F(HttpLimits, FreesTheMemoryOfAnInterruptedBody) {
  start();
  {
    RawClient client(port());
    client.send("PUT /echo HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\nhalf");
    wait_until([&] { return usage.request_memory.used_bytes == 4; });
  }
  wait_until([&] { return usage.request_memory.used_bytes == 0; });
}

TEST_F(HttpLimits, ChecksPermissionBeforeAcceptingALargeBody) {
  options.limits.max_body_bytes = 1u << 20;
  std::atomic<int> calls = 0;
  options.admit_large_body = [&](const Request& request) -> Result<> {
    ++calls;
    if (request.header("Authorization") == "known") return {};
    return fail(Code::unauthenticated, "who are you?");
  };
  start();
  constexpr auto kSmall = Server::kMaxSmallBodyBytes;
  const std::string head = "PUT /echo HTTP/1.1\r\nHost: a\r\n";
  const std::string chunks = "Transfer-Encoding: chunked\r\n\r\n";
  const std::string large(100'000, 'x');
  RawClient client(port());
  EXPECT_EQ(
      client.round_trip(fmt::format("{}Content-Length: {}\r\n\r\n{}", head, kSmall, std::string(kSmall, 'x'))).status,
      200U);
  EXPECT_EQ(client.round_trip(head + chunks + fmt::format("{:x}\r\n{}\r\n0\r\n\r\n", kSmall, std::string(kSmall, 'x')))
                .status,
            200U);
  EXPECT_EQ(calls, 0);
  EXPECT_EQ(client.round_trip(head + "Authorization: known\r\nContent-Length: 100000\r\n\r\n" + large).body, large);
  EXPECT_EQ(client.round_trip(head + "Authorization: known\r\n" + chunks + "186a0\r\n" + large + "\r\n0\r\n\r\n").body,
            large);
  EXPECT_EQ(calls, 2) << "once for each request";

  EXPECT_EQ(rejection(head + "Content-Length: 16385\r\n\r\n"), 401U) << "before any of it came";
  EXPECT_EQ(rejection(head + "Expect: 100-continue\r\nContent-Length: 16385\r\n\r\n"), 401U);
  EXPECT_EQ(rejection(head + chunks + "186a0\r\n" + large), 401U);
}

TEST_F(HttpLimits, HandlesClientsThatDisconnectAtAnyByte) {
  start();
  const std::string whole =
      "PUT /echo HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n"
      "GET /hello HTTP/1.1\r\nHost: a\r\n\r\n";
  for (std::size_t size = 0; size <= whole.size(); ++size) {
    RawClient client(port());
    client.send(std::string_view(whole).substr(0, size));
    if (size % 2 == 0) client.close_with_reset();
  }
  {
    RawClient client(port());  // accepted after all the others
    EXPECT_EQ(client.round_trip("GET /hello HTTP/1.1\r\nHost: a\r\n\r\n").status, 200U);
  }
  wait_for_connections(0);
}

}  // namespace
}  // namespace cc::http
