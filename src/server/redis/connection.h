// One connection to a Redis server or a Sentinel. Blocks the calling thread, but each exchange only for a limited
// time, and not after `stop` was requested. After a connection error it cannot be used any more: create a new one.
//
// Not thread-safe. The process must ignore SIGPIPE.
#pragma once

#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/host_port.h"
#include "server/redis/redis_socket.h"

namespace cc::redis {

// Returns "host:port".
std::string to_string(const HostAndPort& address);

struct Reply {
  enum class Kind { nil, string, integer, array, error };
  Kind kind = Kind::nil;
  std::string text;  // for an error: the message from Redis, "READONLY You can't …"
  std::int64_t integer = 0;
  std::vector<Reply> elements;
};

// The time limit for one exchange, and a way to cancel it. `clock` must outlive all users.
struct CancellableTimeout {
  const Clock& clock;
  std::stop_token stop = {};
  std::chrono::milliseconds duration{3000};
};

// All errors are `unavailable` and name the server, including errors that Redis returns. READONLY, LOADING and similar
// ones mean that another server should be used.
class Connection {
 public:
  // Connects, and authenticates if there is a password. An empty `username` is the default user.
  static Result<Connection> connect(const HostAndPort& address, std::string_view password, CancellableTimeout timeout,
                                    const TlsOptions& tls = {}, std::string_view username = {});
  Connection(Connection&&) noexcept;
  Connection& operator=(Connection&&) noexcept;
  ~Connection();

  // Adds a command to the next exchange.
  void queue_command(std::initializer_list<std::string_view> command);
  // Sends all added commands, and returns their replies in order. Errors from Redis are replies, too.
  Result<std::vector<Reply>> execute_pipeline();

  // Sends one command after the added ones, and returns its reply. An error from Redis is returned as an Error.
  Result<Reply> execute(std::initializer_list<std::string_view> command);

  // To run a transaction, call begin_transaction(), queue its commands, and call try_commit_transaction(). That returns
  // false without changing anything if another client modified a watched key, and fails if Redis rejected any command.
  void begin_transaction();
  Result<bool> try_commit_transaction();

  const HostAndPort& address() const;

 private:
  struct Impl;
  explicit Connection(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::redis
