// Tests which connections are closed when there are too many, and how much memory slow clients may use.
#include <memory>
#include <string>

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <gtest/gtest.h>

#include "net/http/message/chunked_response.h"
#include "net/http/server_test_base.h"

namespace cc::http {
namespace {

constexpr std::string_view kHello = "GET /hello HTTP/1.1\r\nHost: a\r\n\r\n";
constexpr std::string_view kProbe = "GET /livez HTTP/1.1\r\nHost: a\r\n\r\n";
constexpr std::string_view kWaits = "GET /waits HTTP/1.1\r\nHost: a\r\n\r\n";
constexpr in_addr_t kElsewhere = INADDR_LOOPBACK + 1;
constexpr std::size_t kLarge = 32u << 20;  // more than the kernel buffers

struct HttpConnectionLimit : ServerTest {
  HttpConnectionLimit() {
    options.health_probe_paths = {"/livez"};
    options.compression_enabled = false;
    add_route(Method::get, "/hello", [](Request&) { return Response::text(200, "hello"); });
    add_route(Method::get, "/livez", [](Request&) { return Response::text(200, "ok"); });
    add_route(Method::get, "/own", [](Request&) { return Response::text(200, std::string(kLarge, 'x')); });
    add_route(Method::get, "/shared", [this](Request&) { return Response(200).set_shared_body(shared, *shared); });
    router.add(Method::get, "/waits", [this](Request&) -> Task<Response> {
      ++waiting;
      boost::system::error_code ignored;
      co_await gate.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
      co_return Response(204);
    });
  }
  void let_in(RawClient& client) {
    EXPECT_EQ(client.round_trip(kHello).status, 200U);
    clock.advance(std::chrono::milliseconds(1));  // so that each has another idle time
  }
  void send_get(RawClient& client, const std::string& path) {
    client.send("GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n");
    EXPECT_TRUE(client.read_until("\r\n\r\n").starts_with("HTTP/1.1 200 "));
  }

  std::shared_ptr<const std::string> shared = std::make_shared<const std::string>(kLarge, 'x');
  asio::steady_timer gate{io, asio::steady_timer::time_point::max()};
  std::atomic<int> waiting = 0;
};

TEST_F(HttpConnectionLimit, ClosesTheLongestIdleConnectionForANewOne) {
  usage.max_connections = 2;
  start();
  RawClient first(port()), second(port());
  let_in(first);
  let_in(second);
  RawClient third(port());
  let_in(third);
  EXPECT_TRUE(first.is_at_eof());
  EXPECT_EQ(second.round_trip(kHello).status, 200U);
  EXPECT_EQ(usage.connection_count, 2U);
}

TEST_F(HttpConnectionLimit, ClosesConnectionsOfTheAddressWithTheMost) {
  usage.max_connections = 4;
  start();
  RawClient oldest(port(), kElsewhere);
  let_in(oldest);
  RawClient first(port()), second(port()), third(port());
  for (RawClient* connection : {&first, &second, &third})
    let_in(*connection);
  RawClient other(port(), kElsewhere);
  let_in(other);
  EXPECT_TRUE(first.is_at_eof());
  for (RawClient* connection : {&oldest, &second, &third, &other})
    EXPECT_EQ(connection->round_trip(kHello).status, 200U);
}

TEST_F(HttpConnectionLimit, AnswersOnlyProbesIfNoConnectionIsIdle) {
  usage.max_connections = 1;
  start();
  RawClient busy(port());
  busy.send(kWaits);
  wait_until([&] { return waiting == 1; });
  RawClient refused(port());
  const RawResponse response = refused.round_trip(kHello);
  EXPECT_EQ(response.status, 503U);
  EXPECT_EQ(response.header("Retry-After"), "1");
  EXPECT_EQ(response.header("Connection"), "close");
  EXPECT_TRUE(refused.is_at_eof());
  RawClient probe(port());
  EXPECT_EQ(probe.round_trip(kProbe).status, 200U);
  EXPECT_TRUE(probe.is_at_eof());
  asio::post(io, [this] { gate.cancel(); });
  EXPECT_EQ(busy.read_response().status, 204U);
}

TEST_F(HttpConnectionLimit, KeepsPlacesForProbesDespiteSilentClients) {
  usage.max_connections = 1;
  start();
  RawClient busy(port());
  busy.send(kWaits);
  wait_until([&] { return waiting == 1; });
  std::vector<std::unique_ptr<RawClient>> silent;
  for (int i = 0; i < 200; ++i)
    silent.push_back(std::make_unique<RawClient>(port()));
  RawClient probe(port(), kElsewhere);
  EXPECT_EQ(probe.round_trip(kProbe).status, 200U);
}

TEST_F(HttpConnectionLimit, LimitsTheMemoryOfUnreceivedResponses) {
  usage.response_memory.max_bytes = 2 * kLarge;
  start();
  {
    RawClient slow(port());
    send_get(slow, "/own");
    EXPECT_GE(usage.response_memory.used_bytes, kLarge);
    RawClient refused(port());
    const RawResponse response = refused.round_trip("GET /own HTTP/1.1\r\nHost: a\r\n\r\n");
    EXPECT_EQ(response.status, 503U);
    EXPECT_EQ(response.header("Retry-After"), "1");
    EXPECT_EQ(refused.round_trip(kHello).status, 200U);
    RawClient another(port());
    send_get(another, "/shared");
    EXPECT_LT(usage.response_memory.used_bytes, 2 * kLarge) << "what others have, too, costs nothing";
  }
  wait_until([&] { return usage.response_memory.used_bytes == 0; });
}

TEST_F(HttpConnectionLimit, CountsSharedContentForItsLastOwner) {
  start();
  RawClient slow(port());
  send_get(slow, "/shared");
  EXPECT_LT(usage.response_memory.used_bytes, kLarge);
  asio::post(io, asio::use_future([this] { shared.reset(); })).get();
  wait_until([&] { return usage.response_memory.used_bytes >= kLarge; });
}

TEST_F(HttpConnectionLimit, CountsLargeIncompleteHeaders) {
  usage.request_memory.max_bytes = 40'000;
  start();
  const std::string header = "GET /hello HTTP/1.1\r\nHost: a\r\nX-Large: " + std::string(30'000, 'x');
  {
    RawClient first(port());
    first.send(header);
    wait_until([&] { return usage.request_memory.used_bytes >= 30'000; });
    RawClient second(port());
    EXPECT_EQ(second.round_trip(header).status, 503U);
    EXPECT_EQ(first.round_trip("\r\n\r\n").status, 200U);
  }
  wait_until([&] { return usage.request_memory.used_bytes == 0; });
}

TEST_F(HttpConnectionLimit, CreatesChunksOnlyAsFastAsTheClientReceives) {
  constexpr int kChunks = 500;
  std::atomic<int> created = 0;
  router.add(Method::get, "/pieces", [&](Request& request) -> Task<Response> {
    EXPECT_TRUE(request.reserve_response_memory(2 * Chunk::kTargetBytes));
    auto response = co_await make_chunked_response(Response(200), [&] {
      ++created;
      return make_ready_chunk(Chunk{.bytes = std::string(Chunk::kTargetBytes, 'x'), .is_last = created == kChunks});
    });
    co_return *std::move(response);
  });
  start();
  RawClient slow(port());
  send_get(slow, "/pieces");
  EXPECT_EQ(RawClient(port()).round_trip(kHello).status, 200U);
  EXPECT_LT(created, kChunks);
  EXPECT_LT(usage.response_memory.used_bytes, 4 * Chunk::kTargetBytes);
  std::size_t bytes = 0;
  for (std::string line = slow.read_until("\r\n"); line != "0\r\n"; line = slow.read_until("\r\n")) {
    const std::size_t size = std::stoul(line, nullptr, 16);
    bytes += size;
    slow.read_bytes(size + 2);
  }
  EXPECT_EQ(bytes, kChunks * Chunk::kTargetBytes);
}

TEST_F(HttpConnectionLimit, DoesNotCompleteAnInterruptedResponse) {
  bool first = true;
  router.add(Method::get, "/pieces", [&](Request&) -> Task<Response> {
    auto response = co_await make_chunked_response(Response(200), [&]() -> Task<Result<Chunk>> {
      if (std::exchange(first, false)) return make_ready_chunk(Chunk{.bytes = "some"});
      return make_ready_chunk(fail(Code::internal, "as the test wants"));
    });
    co_return *std::move(response);
  });
  start();
  RawClient client(port());
  client.send("GET /pieces HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_TRUE(client.read_to_end().ends_with("4\r\nsome\r\n"));
}

}  // namespace
}  // namespace cc::http
