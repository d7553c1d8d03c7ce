// Tests that expensive requests are handled on the background thread, and delay no others.
#include <atomic>
#include <latch>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "net/http/message/compression.h"
#include "net/http/server_test_base.h"

namespace cc::http {
namespace {

std::string request_for(std::string_view target, std::string_view fields = "") {
  return "GET " + std::string(target) + " HTTP/1.1\r\nHost: a\r\n" + std::string(fields) + "\r\n";
}

struct HttpBackground : ServerTest {
  HttpBackground() {
    add_routes(router, "home");
    add_routes(background_router, "background");
    background = Server::create_background_server(background_io, options, background_router, usage, clock);
    add_routes(reads_router, "reads");
    for_reads = Server::create_background_server(reads_io, options, reads_router, usage, clock);
    server = Server::listen(io, options, router, usage, clock).value();
    for (const BackgroundLane lane : kBackgroundLanes)
      server->set_background_server(lane, lane == BackgroundLane::read ? *for_reads : *background);
    server->start();
    background->start();
    for_reads->start();
    reads_thread = std::thread([this] { reads_io.run(); });
    thread = std::thread([this] { io.run(); });
    background_thread = std::thread([this] { background_io.run(); });
  }
  ~HttpBackground() override {
    go_on();
    stop_background();
    stop(std::chrono::seconds(0));
    background_work.reset();
    background_thread.join();
    reads_work.reset();
    reads_thread.join();
    work_guard.reset();
    thread.join();
  }

  void add_routes(Router& to, const std::string& name) {
    const auto respond_with_thread_name = [name](Request&) -> Task<Response> { co_return Response::text(200, name); };
    to.add(Method::get, "/cheap", respond_with_thread_name, HandlerCost::bounded);
    to.add(Method::post, "/write", respond_with_thread_name, HandlerCost::bounded_write);
    to.add(Method::get, "/expensive", respond_with_thread_name);
    to.add(
        Method::get, "/deferred",
        [name](Request& request) -> Task<Response> {
          co_return Response::text(200, request.try_defer_to_background() ? "discarded" : name);
        },
        HandlerCost::bounded);
    to.add(Method::get, "/blocks", [this](Request&) -> Task<Response> {
      is_blocked = true;
      unblocked.wait();
      co_return Response::text(200, "done");
    });
    to.add(
        Method::get, "/large",
        [this](Request&) -> Task<Response> { co_return Response::text(200, "").set_shared_body(large, *large); },
        HandlerCost::bounded);
  }
  void block_background(RawClient& client) {
    client.send(request_for("/blocks"));
    wait_until([&] { return is_blocked.load(); });
  }
  void go_on() {
    if (!unblocked.try_wait()) unblocked.count_down();
  }
  void stop_background() {
    asio::co_spawn(background_io, background->stop(clock.now()), asio::use_future).get();
    asio::co_spawn(reads_io, for_reads->stop(clock.now()), asio::use_future).get();
  }

  const std::shared_ptr<const std::string> large = std::make_shared<const std::string>(500'000, 'x');
  std::atomic<bool> is_blocked{false};
  std::latch unblocked{1};
  asio::io_context background_io{1}, reads_io{1};
  asio::executor_work_guard<asio::io_context::executor_type> background_work{background_io.get_executor()},
      reads_work{reads_io.get_executor()};
  Router background_router, reads_router;
  std::unique_ptr<Server> background, for_reads;
  std::thread background_thread, reads_thread;
};

TEST_F(HttpBackground, OneConnectionGetsEachResponseFromTheRightThreadInOrder) {
  RawClient client(port());
  client.send(request_for("/expensive") + request_for("/cheap") + request_for("/deferred") +
              request_for("/cheap?" + std::string(Server::kMaxInlineRequestBytes, 'a')) + request_for("/cheap"));
  for (const char* expected : {"background", "home", "reads", "reads", "home"})
    EXPECT_EQ(client.read_response().body, expected);
}

TEST_F(HttpBackground, SmallWriteStaysOnItsThreadAndALargeOneAvoidsThatOfReads) {
  RawClient client(port());
  const auto write = [&](std::size_t size) {
    const std::string head = "POST /write HTTP/1.1\r\nHost: a\r\nContent-Length: " + std::to_string(size) + "\r\n\r\n";
    return client.round_trip(head + std::string(size, 'x')).body;
  };
  EXPECT_EQ(write(Server::kMaxSmallBodyBytes), "home");
  EXPECT_EQ(write(Server::kMaxSmallBodyBytes + 1), "background");
}

TEST_F(HttpBackground, RequestThatHoldsItsThreadDelaysNoCheapOne) {
  RawClient expensive(port()), cheap(port());
  block_background(expensive);
  EXPECT_EQ(cheap.round_trip(request_for("/cheap")).body, "home");
  EXPECT_EQ(cheap.round_trip(request_for("/large")).body, *large);
  EXPECT_EQ(cheap.round_trip(request_for("/deferred")).body, "reads");
  EXPECT_EQ(cheap.round_trip(request_for("/cheap?" + std::string(Server::kMaxInlineRequestBytes, 'a'))).body, "reads");
  EXPECT_EQ(decode_gzip(cheap.round_trip(request_for("/large", "Accept-Encoding: gzip\r\n")).body), *large);
  go_on();
  EXPECT_EQ(expensive.read_response().body, "done");
}

TEST_F(HttpBackground, CompressesALargeBody) {
  RawClient client(port());
  EXPECT_EQ(decode_gzip(client.round_trip(request_for("/large", "Accept-Encoding: gzip\r\n")).body), *large);
}

TEST_F(HttpBackground, ConnectionsThatEndThereAreNoLongerCounted) {
  RawClient closes(port()), resets(port());
  EXPECT_EQ(closes.round_trip(request_for("/expensive", "Connection: close\r\n")).body, "background");
  EXPECT_TRUE(closes.is_at_eof());
  closes.close();
  block_background(resets);
  resets.close_with_reset();
  go_on();
  wait_until([&] { return usage.connection_count == 0; });
}

TEST_F(HttpBackground, StopWaitsForARequestThere) {
  RawClient client(port());
  block_background(client);
  auto stopping = stop_async(std::chrono::seconds(1000));
  stopped = true;
  EXPECT_EQ(connection_count(), 0U);  // returns after the stop has begun
  EXPECT_EQ(stopping.wait_for(std::chrono::milliseconds(20)), std::future_status::timeout);
  go_on();
  EXPECT_EQ(client.read_response().body, "done");
  stopping.get();
}

TEST_F(HttpBackground, RequestsStayAtHomeWhenItHasStopped) {
  stop_background();
  RawClient client(port());
  EXPECT_EQ(client.round_trip(request_for("/expensive")).body, "home");
  EXPECT_EQ(client.round_trip(request_for("/deferred")).body, "home");
}

}  // namespace
}  // namespace cc::http
