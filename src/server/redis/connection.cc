#include "server/redis/connection.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include <hiredis/hiredis.h>

#include "base/async/deadline.h"
#include "base/text/text.h"
#include "server/redis/errors.h"

namespace cc::redis {
namespace {

using std::chrono::milliseconds;

// The interval in which a waiting thread checks for a request to stop.
constexpr milliseconds kStopPollInterval{50};

Reply to_reply(const redisReply& from) {
  Reply reply;
  switch (from.type) {
    case REDIS_REPLY_STRING:
    case REDIS_REPLY_STATUS:
    case REDIS_REPLY_ERROR:
      reply.kind = from.type == REDIS_REPLY_ERROR ? Reply::Kind::error : Reply::Kind::string;
      reply.text.assign(from.str, from.len);
      break;
    case REDIS_REPLY_INTEGER:
      reply.kind = Reply::Kind::integer;
      reply.integer = from.integer;
      break;
    case REDIS_REPLY_ARRAY:
      reply.kind = Reply::Kind::array;
      reply.elements.reserve(from.elements);
      for (std::size_t i = 0; i < from.elements; ++i)
        reply.elements.push_back(to_reply(*from.element[i]));
      break;
    default:
      break;
  }
  return reply;
}

}  // namespace

std::string to_string(const HostAndPort& address) {
  return format_host_and_port(address.host, address.port);
}

struct Connection::Impl {
  HostAndPort address;
  CancellableTimeout timeout;
  TlsOptions tls;
  std::unique_ptr<redisContext, decltype(&redisFree)> context{nullptr, &redisFree};
  std::optional<RedisSocket> stream{};
  std::string output{};        // commands that were added and not sent
  std::size_t pending = 0;     // queued commands without a reply yet
  bool out_of_memory = false;  // out of memory in hiredis

  std::unexpected<Error> make_error(const MessageArg& reason) const {
    return fail(errors::RedisFailed{.server = to_string(address), .cause = reason});
  }
  // An error that Redis has returned.
  std::unexpected<Error> server_error(std::string_view reason) const {
    const bool password =
        reason.starts_with("NOAUTH") || reason.starts_with("WRONGPASS") || reason.starts_with("ERR AUTH");
    auto error = make_error(escape_unprintable(reason, 300));
    if (!password) return error;
    return fail(std::move(error).error().with_advice(errors::RedisPasswordAdvice{}));
  }
  std::unexpected<Error> connection_error() const {
    return context->err != 0 ? make_error(escape_unprintable(context->errstr))
                             : make_error(errors::RedisNoConnection{});
  }

  Deadline make_deadline() const { return {timeout.clock, timeout.clock.now() + timeout.duration, timeout.stop}; }

  // Waits until the socket is ready.
  Result<> wait_for(short events, const Deadline& deadline) const {
    for (;;) {
      pollfd socket{.fd = context->fd, .events = events, .revents = 0};
      const auto remaining = deadline.remaining();
      if (remaining == milliseconds::zero())
        return timeout.stop.stop_requested() ? make_error(errors::RedisNoLongerNeeded{})
                                             : make_error(errors::RedisTimedOut{});
      const int ready = ::poll(&socket, 1, static_cast<int>(std::min(remaining, kStopPollInterval).count()));
      if (ready > 0) return {};
      if (ready < 0 && errno != EINTR) return make_error(std::strerror(errno));
    }
  }

  Result<> open(const Deadline& deadline) {
    context.reset(redisConnectNonBlock(address.host.c_str(), address.port));
    if (!context) return make_error(errors::RedisNoMemory{});
    if (context->err != 0) return connection_error();
    TRYV(wait_for(POLLOUT, deadline));
    int error = 0;
    socklen_t size = sizeof error;
    if (::getsockopt(context->fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
    if (error != 0) return make_error(std::strerror(error));
    stream.emplace(context->fd);
    return tls.enabled ? start_tls(deadline) : Result<>();
  }

  Result<> start_tls(const Deadline& deadline) {
    if (auto started = stream->start_tls(tls, address.host); !started) return make_error(started.error());
    for (;;) {
      const auto io = stream->handshake();
      if (!io) return make_error(io.error());
      if (io->poll_events == 0) return {};
      // A server without TLS keeps waiting for the end of a line.
      if (auto waited = wait_for(io->poll_events, deadline); !waited)
        return fail(std::move(waited).error().with_advice(errors::RedisTlsAdvice{}));
    }
  }

  void queue_command(std::initializer_list<std::string_view> command) {
    std::vector<const char*> args;
    std::vector<std::size_t> sizes;
    for (const std::string_view arg : command) {
      args.push_back(arg.data() != nullptr ? arg.data() : "");
      sizes.push_back(arg.size());
    }
    char* text = nullptr;
    const auto size = redisFormatCommandArgv(&text, static_cast<int>(args.size()), args.data(), sizes.data());
    if (size > 0) output.append(text, static_cast<std::size_t>(size));
    if (size > 0) ++pending;
    out_of_memory = out_of_memory || size <= 0;
    redisFreeCommand(text);
  }

  // Receives replies while sending: a server whose replies are not read stops accepting commands.
  Result<std::vector<Reply>> execute_pipeline() {
    const Deadline deadline = make_deadline();
    std::vector<Reply> replies;
    replies.reserve(pending);
    if (out_of_memory) return make_error(errors::RedisNoMemory{});
    std::string_view remaining = output;
    while (replies.size() < pending) {
      short events = 0;
      if (!remaining.empty()) {
        const auto sent = stream->send(remaining);
        if (!sent) return make_error(sent.error());
        remaining.remove_prefix(sent->bytes_transferred);
        events = remaining.empty() ? short{0} : std::max(sent->poll_events, short{POLLOUT});
      }
      std::array<char, 16u << 10> buffer;
      const auto received = stream->receive(buffer.data(), buffer.size());
      if (!received) return make_error(received.error());
      if (received->bytes_transferred == 0)
        TRYV(wait_for(static_cast<short>(events | received->poll_events), deadline));
      if (redisReaderFeed(context->reader, buffer.data(), received->bytes_transferred) != REDIS_OK)
        return make_error(errors::RedisNoMemory{});
      TRYV(take_replies(replies));
    }
    output.clear();
    pending = 0;
    return replies;
  }

  Result<> take_replies(std::vector<Reply>& replies) const {
    for (void* next = nullptr; replies.size() < pending; next = nullptr) {
      if (redisGetReplyFromReader(context.get(), &next) != REDIS_OK) return connection_error();
      if (next == nullptr) return {};
      const std::unique_ptr<void, decltype(&freeReplyObject)> reply(next, &freeReplyObject);
      replies.push_back(to_reply(*static_cast<redisReply*>(next)));
    }
    return {};
  }
};

Connection::Connection(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Connection::Connection(Connection&&) noexcept = default;
Connection& Connection::operator=(Connection&&) noexcept = default;
Connection::~Connection() = default;

Result<Connection> Connection::connect(const HostAndPort& address, std::string_view password,
                                       CancellableTimeout timeout, const TlsOptions& tls, std::string_view username) {
  auto impl = std::make_unique<Impl>(Impl{.address = address, .timeout = std::move(timeout), .tls = tls});
  TRYV(impl->open(impl->make_deadline()));
  Connection redis(std::move(impl));
  if (!username.empty()) {
    TRYV(redis.execute({"AUTH", username, password}));
  } else if (!password.empty()) {
    TRYV(redis.execute({"AUTH", password}));
  }
  return redis;
}

void Connection::queue_command(std::initializer_list<std::string_view> command) {
  impl_->queue_command(command);
}

Result<std::vector<Reply>> Connection::execute_pipeline() {
  return impl_->execute_pipeline();
}

Result<Reply> Connection::execute(std::initializer_list<std::string_view> command) {
  queue_command(command);
  TRY(auto replies, execute_pipeline());
  if (replies.back().kind == Reply::Kind::error) return impl_->server_error(replies.back().text);
  return std::move(replies.back());
}

void Connection::begin_transaction() {
  queue_command({"MULTI"});
}

Result<bool> Connection::try_commit_transaction() {
  queue_command({"EXEC"});
  TRY(const auto replies, execute_pipeline());
  // The error of a single command says more than the EXECABORT that follows.
  for (const Reply& reply : replies) {
    if (reply.kind == Reply::Kind::error) return impl_->server_error(reply.text);
  }
  for (const Reply& done : replies.back().elements) {
    if (done.kind == Reply::Kind::error) return impl_->server_error(done.text);
  }
  return replies.back().kind == Reply::Kind::array;
}

const HostAndPort& Connection::address() const {
  return impl_->address;
}

}  // namespace cc::redis
