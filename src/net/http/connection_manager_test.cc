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
    options.probes = {"/livez"};
    options.compress = false;
    add(Method::get, "/hello", [](Request&) { return Response::text(200, "hello"); });
    add(Method::get, "/livez", [](Request&) { return Response::text(200, "ok"); });
    add(Method::get, "/own", [](Request&) { return Response::text(200, std::string(kLarge, 'x')); });
    add(Method::get, "/shared", [this](Request&) { return Response(200).shared_body(shared, *shared); });
    router.add(Method::get, "/waits", [this](Request&) -> Task<Response> {
      ++waiting;
      boost::system::error_code ignored;
      co_await gate.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
      co_return Response(204);
    });
  }
  void let_in(RawClient& client) {
    EXPECT_EQ(client.ask(kHello).status, 200U);
    clock.advance(std::chrono::milliseconds(1));  // so that each has another idle time
  }
  void ask_for(RawClient& client, const std::string& path) {
    client.send("GET " + path + " HTTP/1.1\r\nHost: a\r\n\r\n");
    EXPECT_TRUE(client.until("\r\n\r\n").starts_with("HTTP/1.1 200 "));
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
  EXPECT_TRUE(first.closed_without_more());
  EXPECT_EQ(second.ask(kHello).status, 200U);
  EXPECT_EQ(usage.connections, 2U);
}

TEST_F(HttpConnectionLimit, ClosesConnectionsOfTheAddressWithTheMost) {
  usage.max_connections = 4;
  start();
  RawClient longest(port(), kElsewhere);
  let_in(longest);
  RawClient one(port()), two(port()), three(port());
  for (RawClient* each : {&one, &two, &three})
    let_in(*each);
  RawClient other(port(), kElsewhere);
  let_in(other);
  EXPECT_TRUE(one.closed_without_more());
  for (RawClient* each : {&longest, &two, &three, &other})
    EXPECT_EQ(each->ask(kHello).status, 200U);
}

TEST_F(HttpConnectionLimit, AnswersOnlyProbesIfNoConnectionIsIdle) {
  usage.max_connections = 1;
  start();
  RawClient busy(port());
  busy.send(kWaits);
  wait_until([&] { return waiting == 1; });
  RawClient refused(port());
  const Answer answer = refused.ask(kHello);
  EXPECT_EQ(answer.status, 503U);
  EXPECT_EQ(answer.header("Retry-After"), "1");
  EXPECT_EQ(answer.header("Connection"), "close");
  EXPECT_TRUE(refused.closed_without_more());
  RawClient probe(port());
  EXPECT_EQ(probe.ask(kProbe).status, 200U);
  EXPECT_TRUE(probe.closed_without_more());
  asio::post(io, [this] { gate.cancel(); });
  EXPECT_EQ(busy.answer().status, 204U);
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
  EXPECT_EQ(probe.ask(kProbe).status, 200U);
}

TEST_F(HttpConnectionLimit, LimitsTheMemoryOfUnreceivedResponses) {
  usage.answers.max = 2 * kLarge;
  start();
  {
    RawClient slow(port());
    ask_for(slow, "/own");
    EXPECT_GE(usage.answers.used, kLarge);
    RawClient refused(port());
    const Answer answer = refused.ask("GET /own HTTP/1.1\r\nHost: a\r\n\r\n");
    EXPECT_EQ(answer.status, 503U);
    EXPECT_EQ(answer.header("Retry-After"), "1");
    EXPECT_EQ(refused.ask(kHello).status, 200U);
    RawClient another(port());
    ask_for(another, "/shared");
    EXPECT_LT(usage.answers.used, 2 * kLarge) << "what others have, too, costs nothing";
  }
  wait_until([&] { return usage.answers.used == 0; });
}

TEST_F(HttpConnectionLimit, CountsSharedContentForItsLastOwner) {
  start();
  RawClient slow(port());
  ask_for(slow, "/shared");
  EXPECT_LT(usage.answers.used, kLarge);
  asio::post(io, asio::use_future([this] { shared.reset(); })).get();
  wait_until([&] { return usage.answers.used >= kLarge; });
}

TEST_F(HttpConnectionLimit, CountsLargeIncompleteHeaders) {
  usage.bodies.max = 40'000;
  start();
  const std::string header = "GET /hello HTTP/1.1\r\nHost: a\r\nX-Large: " + std::string(30'000, 'x');
  {
    RawClient first(port());
    first.send(header);
    wait_until([&] { return usage.bodies.used >= 30'000; });
    RawClient second(port());
    EXPECT_EQ(second.ask(header).status, 503U);
    EXPECT_EQ(first.ask("\r\n\r\n").status, 200U);
  }
  wait_until([&] { return usage.bodies.used == 0; });
}

TEST_F(HttpConnectionLimit, CreatesPiecesOnlyAsFastAsTheClientReceives) {
  constexpr int kPieces = 500;
  std::atomic<int> made = 0;
  router.add(Method::get, "/pieces", [&](Request& request) -> Task<Response> {
    EXPECT_TRUE(request.reserve_answer(2 * Chunk::kEnough));
    auto response = co_await stream_chunks(Response(200), [&] {
      ++made;
      return ready_chunk(Chunk{.bytes = std::string(Chunk::kEnough, 'x'), .last = made == kPieces});
    });
    co_return *std::move(response);
  });
  start();
  RawClient slow(port());
  ask_for(slow, "/pieces");
  EXPECT_EQ(RawClient(port()).ask(kHello).status, 200U);
  EXPECT_LT(made, kPieces);
  EXPECT_LT(usage.answers.used, 4 * Chunk::kEnough);
  std::size_t bytes = 0;
  for (std::string line = slow.until("\r\n"); line != "0\r\n"; line = slow.until("\r\n")) {
    const std::size_t size = std::stoul(line, nullptr, 16);
    bytes += size;
    slow.bytes(size + 2);
  }
  EXPECT_EQ(bytes, kPieces * Chunk::kEnough);
}

TEST_F(HttpConnectionLimit, DoesNotCompleteAnInterruptedResponse) {
  bool first = true;
  router.add(Method::get, "/pieces", [&](Request&) -> Task<Response> {
    auto response = co_await stream_chunks(Response(200), [&]() -> Task<Result<Chunk>> {
      if (std::exchange(first, false)) return ready_chunk(Chunk{.bytes = "some"});
      return ready_chunk(fail(Code::internal, "as the test wants"));
    });
    co_return *std::move(response);
  });
  start();
  RawClient client(port());
  client.send("GET /pieces HTTP/1.1\r\nHost: a\r\n\r\n");
  EXPECT_TRUE(client.rest().ends_with("4\r\nsome\r\n"));
}

}  // namespace
}  // namespace cc::http
