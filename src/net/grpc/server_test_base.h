// A test fixture that runs a gRPC server with an echo service on its own thread.
#pragma once

#include <atomic>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_future.hpp>
#include <gtest/gtest.h>

#include "base/async/wait_fixture.h"
#include "base/clock.h"
#include "net/grpc/server.h"
#include "net/grpc/test_client.h"
#include "net/grpc/test_frames.h"

namespace cc::grpc {

inline const std::string kUnaryPath = "/test.Test/call", kStreamPath = "/test.Test/stream";

inline std::string make_unary_header_block() {
  return encode_header_block({{":method", "POST"},
                              {":scheme", "http"},
                              {":path", kUnaryPath},
                              {":authority", "a"},
                              {"content-type", "application/grpc"}});
}

struct ServerTest : ::testing::Test {
  // Responds to "x" with "answer to x"; to "wait" after wake_waiting_calls(); to "error" with an Error; to a number
  // with that many bytes.
  struct EchoService final : Service {
    EchoService(ServerTest& test_, Peer& peer_) : test(test_), peer(peer_) { ++test.service_count; }
    ~EchoService() override { --test.service_count; }
    Result<> admit_large_message(std::string_view, std::string_view prefix) override {
      if (prefix.starts_with("stranger")) return fail(Code::unauthenticated, "Login required");
      return {};
    }
    Task<Result<std::string>> handle_call(std::string, std::string message) override {
      if (message == "error") co_return fail(Code::not_found, "no config \"ä\", 100% sure");
      if (message == "throw") throw std::runtime_error("as the test wants");
      if (message == "address") co_return peer.remote_address();
      if (message == "close") peer.close();
      if (message == "wait") co_await test.wait_for_wakeup();
      if (!message.empty() && message[0] > '0' && message[0] <= '9') co_return std::string(std::stoul(message), 'x');
      if (message.size() > 1000) co_return std::to_string(message.size()) + " bytes";
      co_return "answer to " + message;
    }
    void on_message(std::string_view, std::string message) override {
      if (message == "close") return peer.close();
      if (message.starts_with("times ")) {
        while (test.sent_message_count < 1000 && peer.send(std::string(std::stoul(message.substr(6)), 'y')))
          ++test.sent_message_count;
        return;
      }
      peer.send("echo of " + message);
    }
    void on_stream_closed() override { ++test.closed_stream_count; }

    ServerTest& test;
    Peer& peer;
  };

  ServerTest() {
    options.port = 0;
    options.unary_methods = {kUnaryPath};
    options.streaming_methods = {kStreamPath};
    options.make_service = [this](Peer& peer) { return std::make_unique<EchoService>(*this, peer); };
  }
  ~ServerTest() override {
    clock.advance(std::chrono::hours(24));
    stop(std::chrono::seconds(0));
    work_guard.reset();
    if (thread.joinable()) thread.join();
    EXPECT_EQ(usage.connection_count, 0u);
    EXPECT_EQ(usage.request_memory.used_bytes, 0u);
    EXPECT_EQ(usage.response_memory.used_bytes, 0u);
    EXPECT_EQ(service_count, 0);
  }

  Task<> wait_for_wakeup() {
    struct ScopedCount {
      explicit ScopedCount(std::atomic<int>& target) : counter(target) { ++counter; }
      ~ScopedCount() { --counter; }
      std::atomic<int>& counter;
    } count(waiting_call_count);
    boost::system::error_code woken;
    co_await wakeup_timer.async_wait(asio::redirect_error(asio::use_awaitable, woken));
  }
  void wake_waiting_calls() {
    run_on_io_thread([&] { wakeup_timer.expires_after(std::chrono::seconds(0)); });
  }

  void start() {
    auto listening = Server::listen(io, options, usage, clock);
    ASSERT_TRUE(listening) << listening.error().message;
    server = std::move(*listening);
    server->start();
    thread = std::thread([this] { io.run(); });
  }
  std::future<void> stop_async(std::chrono::milliseconds timeout) {
    stopped = true;
    return asio::co_spawn(io, server->stop(clock.now() + timeout), asio::use_future);
  }
  void stop(std::chrono::milliseconds timeout) {
    if (server && !stopped) stop_async(timeout).get();
  }
  std::uint16_t port() const { return server->port(); }
  template <class Work>
  void run_on_io_thread(Work work_) {
    std::promise<void> done;
    asio::post(io, [&] {
      work_();
      done.set_value();
    });
    done.get_future().get();
  }
  std::size_t connection_count() {
    std::size_t count = 0;
    run_on_io_thread([&] { count = server->connection_count(); });
    return count;
  }
  template <class Condition>
  void wait_until(Condition condition) {
    if (!eventually(condition)) throw std::runtime_error("what the test waits for does not come");
  }

  asio::io_context io{1};
  std::optional<asio::executor_work_guard<asio::io_context::executor_type>> work_guard{io.get_executor()};
  asio::steady_timer wakeup_timer{io, SteadyTime::max()};
  ManualClock clock;  // only advanced by tests
  http::ResourceUsage usage;
  Server::Options options;
  std::atomic<int> service_count = 0, waiting_call_count = 0, closed_stream_count = 0, sent_message_count = 0;
  std::unique_ptr<Server> server;
  std::thread thread;
  bool stopped = false;
};

}  // namespace cc::grpc
