// Tests how requests, streams and the server itself end.
#include <atomic>

#include <boost/asio/redirect_error.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/async/wait_fixture.h"
#include "base/test_errors.h"
#include "net/http/errors.h"
#include "net/http/server_test_base.h"

namespace cc::http {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::string_view kGetHello = "GET /hello HTTP/1.1\r\nHost: a\r\n\r\n";
constexpr std::string_view kGetWait = "GET /wait HTTP/1.1\r\nHost: a\r\n\r\n";
constexpr std::string_view kGetStream = "GET /stream HTTP/1.1\r\nHost: a\r\n\r\n";

// Counts waiting requests, and lets tests wait for a count.
struct Waiters {
  std::atomic<int> now{0};

  struct Guard {
    explicit Guard(Waiters& waiting_) : waiting(waiting_) { ++waiting.now; }
    ~Guard() { --waiting.now; }
    Waiters& waiting;
  };
  void until(int expected) {
    EXPECT_TRUE(eventually([&] { return now == expected; })) << now << " instead of " << expected;
  }
};

struct HttpShutdown : ServerTest {
  HttpShutdown() {
    options.limits.idle_timeout = milliseconds(60'000);
    options.limits.write_timeout = milliseconds(2'000);
    add_route(Method::get, "/hello", [](Request&) { return Response::text(200, "hello"); });
    // Waits like a long poll, until wake() or cancellation.
    router.add(Method::get, "/wait", [this](Request& request) -> Task<Response> {
      std::ignore = request.start_long_poll(SteadyTime::max());
      const Waiters::Guard guard(waiting);
      boost::system::error_code error;
      co_await gate.async_wait(asio::redirect_error(asio::use_awaitable, error));
      co_return Response::text(200, "waited");
    });
    router.add(Method::get, "/stream", [this](Request&) -> Task<Response> {
      co_return Response(200)
          .add_header("Content-Type", "text/event-stream")
          .set_body_producer([this](StreamWriter& writer) -> Task<> {
            const Waiters::Guard guard(waiting);
            for (int i = 0; i < 3; ++i) {
              if (!co_await writer.write("event " + std::to_string(i) + "\n")) co_return;
            }
            (void)co_await writer.write("");
            boost::system::error_code error;
            co_await gate.async_wait(asio::redirect_error(asio::use_awaitable, error));
            const auto last = co_await writer.write("last\n");
            last_write = last ? "written" : last.error().message;
          });
    });
  }

  void wake() {
    asio::post(io, [this] { gate.cancel(); });
  }
  // Repeats until `client` has something to read.
  void wake_until_readable(RawClient& client) {
    pollfd readable{.fd = client.socket(), .events = POLLIN, .revents = 0};
    do {
      wake();
    } while (::poll(&readable, 1, 1) == 0);
  }

  Waiters waiting;
  asio::steady_timer gate{io, asio::steady_timer::time_point::max()};
  std::string last_write;
};

TEST_F(HttpShutdown, ClosesIdleConnectionsImmediately) {
  start();
  RawClient never(port()), once(port());
  EXPECT_EQ(once.round_trip(kGetHello).status, 200U);
  wait_for_connections(2);
  stop(seconds(1000));
  EXPECT_TRUE(never.is_at_eof());
  EXPECT_TRUE(once.is_at_eof());
}

TEST_F(HttpShutdown, AcceptsNoNewConnections) {
  start();
  const auto old_port = port();
  stop(seconds(1000));
  EXPECT_FALSE(RawClient(old_port).is_connected());
}

TEST_F(HttpShutdown, FinishesRequestsAndSendsConnectionClose) {
  start();
  RawClient client(port());
  client.send(kGetWait);
  waiting.until(1);
  auto stopping = stop_async(seconds(1000));
  stopped = true;
  EXPECT_EQ(stopping.wait_for(milliseconds(20)), std::future_status::timeout);
  wake();
  const RawResponse response = client.read_response();
  EXPECT_EQ(response.body, "waited");
  EXPECT_EQ(response.header("Connection"), "close");
  stopping.get();
}

TEST_F(HttpShutdown, ServesRequestsBeforeItStopsAndThenClosesTheirConnections) {
  start();
  RawClient old(port()), waits(port());
  EXPECT_EQ(old.round_trip(kGetHello).header("Connection"), "");
  waits.send(kGetWait);
  waiting.until(1);
  std::promise<void> done;
  asio::post(io, [&] {
    server->disable_keep_alive();
    done.set_value();
  });
  done.get_future().get();
  RawClient late(port());
  for (RawClient* client : {&old, &late}) {
    const RawResponse response = client->round_trip(kGetHello);
    EXPECT_EQ(response.body, "hello");
    EXPECT_EQ(response.header("Connection"), "close");
    EXPECT_TRUE(client->is_at_eof());
  }
  wake();
  const RawResponse response = waits.read_response();
  EXPECT_EQ(response.body, "waited");
  EXPECT_EQ(response.header("Connection"), "close");
}

TEST_F(HttpShutdown, InterruptsUnfinishedRequestsAtTheDeadline) {
  start();
  RawClient client(port()), half(port());
  client.send(kGetWait);
  half.send("GET /hello HTTP/1.1\r\n");
  waiting.until(1);
  wait_for_connections(2);
  auto stopping = stop_async(milliseconds(20));
  stopped = true;
  clock.advance(milliseconds(20));
  stopping.get();
  EXPECT_TRUE(client.is_at_eof());
  EXPECT_TRUE(half.is_at_eof());
  EXPECT_EQ(waiting.now, 0);
  EXPECT_EQ(usage.connection_count, 0U);
}

TEST_F(HttpShutdown, CancelsARequestWhenItsClientDisconnects) {
  options.limits.body_timeout = milliseconds(40);  // a sweep every 10 ms
  start();
  RawClient closed(port()), reset(port()), stays(port());
  for (RawClient* client : {&closed, &reset, &stays})
    client->send(kGetWait);
  waiting.until(3);
  closed.close();
  reset.close_with_reset();
  waiting.until(1);
  wait_for_connections(1);
  wake();
  EXPECT_EQ(stays.read_response().body, "waited");
}

TEST_F(HttpShutdown, DoesNotMistakeTheNextRequestForADisconnect) {
  options.limits.body_timeout = milliseconds(40);
  start();
  RawClient client(port()), other(port());
  client.send(kGetWait);
  waiting.until(1);
  client.send(kGetHello);
  other.send(kGetWait);
  waiting.until(2);
  other.close();
  waiting.until(1);  // the sweep that detected this has checked both
  wake();
  EXPECT_EQ(client.read_response().body, "waited");
  EXPECT_EQ(client.read_response().body, "hello");
}

TEST_F(HttpShutdown, StreamsInChunksAndKeepsTheConnection) {
  start();
  RawClient client(port());
  client.send(kGetStream);
  const std::string head = client.read_until("\r\n\r\n");
  EXPECT_THAT(head, ::testing::HasSubstr("Transfer-Encoding: chunked\r\n"));
  EXPECT_THAT(head, ::testing::Not(::testing::HasSubstr("Content-Length")));
  EXPECT_EQ(client.read_bytes(3 * 13), "8\r\nevent 0\n\r\n8\r\nevent 1\n\r\n8\r\nevent 2\n\r\n");
  wake_until_readable(client);
  EXPECT_EQ(client.read_bytes(15), "5\r\nlast\n\r\n0\r\n\r\n");
  EXPECT_EQ(client.round_trip(kGetHello).body, "hello");
  EXPECT_EQ(last_write, "written");
}

TEST_F(HttpShutdown, StreamsToHttp10UntilItCloses) {
  start();
  RawClient client(port());
  client.send("GET /stream HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  EXPECT_THAT(client.read_until("\r\n\r\n"), ::testing::HasSubstr("Connection: close"));
  EXPECT_EQ(client.read_bytes(24), "event 0\nevent 1\nevent 2\n");
  wake_until_readable(client);
  EXPECT_EQ(client.read_to_end(), "last\n");
}

TEST_F(HttpShutdown, AnswersHeadOfAStreamWithoutStreaming) {
  start();
  RawClient client(port());
  EXPECT_EQ(client.round_trip("HEAD /stream HTTP/1.1\r\nHost: a\r\n\r\n", true).header("Transfer-Encoding"), "chunked");
  EXPECT_EQ(client.round_trip(kGetHello).body, "hello");
}

TEST_F(HttpShutdown, EndsAStreamWhenItsClientDisconnects) {
  options.limits.body_timeout = milliseconds(40);
  start();
  {
    RawClient client(port());
    client.send(kGetStream);
    client.read_until("event 2\n\r\n");
  }
  waiting.until(0);
  wait_for_connections(0);
}

TEST_F(HttpShutdown, TellsAStreamThatTheServerStops) {
  start();
  RawClient client(port());
  client.send(kGetStream);
  client.read_until("event 2\n\r\n");
  auto stopping = stop_async(seconds(1000));
  stopped = true;
  pollfd readable{.fd = client.socket(), .events = POLLIN, .revents = 0};
  while (stopping.wait_for(milliseconds(1)) == std::future_status::timeout && ::poll(&readable, 1, 0) == 0)
    wake();
  EXPECT_EQ(client.read_to_end(), "0\r\n\r\n");
  stopping.get();
  EXPECT_EQ(last_write, english_message(errors::HttpServerStopping{}));
}

TEST_F(HttpShutdown, DoesNotWaitForTheRestOfARequestDuringAStream) {
  start();
  RawClient client(port());
  client.send(std::string(kGetStream) + "GET /hel");
  client.read_until("event 2\n\r\n");
  auto stopping = stop_async(seconds(1000));
  stopped = true;
  wait_until([&] {
    wake();
    return stopping.wait_for(milliseconds(1)) == std::future_status::ready;
  });
  EXPECT_EQ(client.read_to_end(), "0\r\n\r\n");
}

TEST_F(HttpShutdown, EndsAStreamWhenItsClientDoesNotReceive) {
  options.limits.write_timeout = milliseconds(60);
  std::atomic<bool> timed_out = false;
  router.add(Method::get, "/flood", [&](Request&) -> Task<Response> {
    co_return Response(200).set_body_producer([&](StreamWriter& writer) -> Task<> {
      for (;;) {
        if (const auto written = co_await writer.write(std::string(1u << 20, 'x')); !written) {
          timed_out = written.error().code == Code::timeout;
          co_return;
        }
      }
    });
  });
  start();
  RawClient client(port());
  client.send("GET /flood HTTP/1.1\r\nHost: a\r\n\r\n");
  client.read_until("\r\n\r\n");
  wait_until([&] {
    clock.advance(milliseconds(20));
    return connection_count() == 0;
  });
  EXPECT_TRUE(timed_out);
}

TEST_F(HttpShutdown, OmitsTheLastChunkOfAStreamAfterAnException) {
  router.add(Method::get, "/broken", [](Request&) -> Task<Response> {
    co_return Response(200).set_body_producer([](StreamWriter& writer) -> Task<> {
      (void)co_await writer.write("some");
      throw std::runtime_error("as the test wants");
    });
  });
  start();
  RawClient client(port());
  client.send("GET /broken HTTP/1.1\r\nHost: a\r\n\r\n");
  client.read_until("\r\n\r\n");
  EXPECT_EQ(client.read_to_end(), "4\r\nsome\r\n");
}

}  // namespace
}  // namespace cc::http
