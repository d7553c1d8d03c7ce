#include "server/redis/redis.h"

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
constexpr milliseconds kSlice{50};

struct FreeContext {
  void operator()(redisContext* context) const { redisFree(context); }
};
struct FreeReply {
  void operator()(void* reply) const { freeReplyObject(reply); }
};

Reply reply_of(const redisReply& from) {
  Reply reply;
  switch (from.type) {
    case REDIS_REPLY_STRING:
    case REDIS_REPLY_STATUS:
    case REDIS_REPLY_ERROR:
      reply.kind = from.type == REDIS_REPLY_ERROR ? Reply::Kind::error : Reply::Kind::text;
      reply.text.assign(from.str, from.len);
      break;
    case REDIS_REPLY_INTEGER:
      reply.kind = Reply::Kind::number;
      reply.number = from.integer;
      break;
    case REDIS_REPLY_ARRAY:
      reply.kind = Reply::Kind::list;
      reply.items.reserve(from.elements);
      for (std::size_t i = 0; i < from.elements; ++i)
        reply.items.push_back(reply_of(*from.element[i]));
      break;
    default:
      break;
  }
  return reply;
}

}  // namespace

std::string to_string(const HostAndPort& address) {
  return host_and_port(address.host, address.port);
}

struct Redis::Impl {
  HostAndPort address;
  ExchangeTimeout timeout;
  Tls tls;
  std::unique_ptr<redisContext, FreeContext> context{};
  std::optional<RedisSocket> stream{};
  std::string output{};   // commands that were added and not sent
  std::size_t asked = 0;  // commands that were added and not answered
  bool refused = false;   // out of memory in hiredis

  std::unexpected<Error> failed(const ErrorValue& why) const {
    return fail(errors::RedisFailed{.server = to_string(address), .cause = why});
  }
  // An error that Redis has returned.
  std::unexpected<Error> refused_by_redis(std::string_view why) const {
    const bool password = why.starts_with("NOAUTH") || why.starts_with("WRONGPASS") || why.starts_with("ERR AUTH");
    auto refusal = failed(printable(why, 300));
    if (!password) return refusal;
    return fail(std::move(refusal).error().with_advice(errors::RedisPasswordAdvice{}));
  }
  std::unexpected<Error> broken() const {
    return context->err != 0 ? failed(printable(context->errstr)) : failed(errors::RedisNoConnection{});
  }

  Deadline deadline() const { return {timeout.clock, timeout.clock.now() + timeout.each, timeout.stop}; }

  // Waits until the socket is ready.
  Result<> wait_for(short events, const Deadline& until) const {
    for (;;) {
      pollfd socket{.fd = context->fd, .events = events, .revents = 0};
      const auto left = until.left();
      if (left == milliseconds::zero())
        return timeout.stop.stop_requested() ? failed(errors::RedisNoLongerNeeded{}) : failed(errors::RedisTimedOut{});
      const int ready = ::poll(&socket, 1, static_cast<int>(std::min(left, kSlice).count()));
      if (ready > 0) return {};
      if (ready < 0 && errno != EINTR) return failed(std::strerror(errno));
    }
  }

  Result<> open(const Deadline& until) {
    context.reset(redisConnectNonBlock(address.host.c_str(), address.port));
    if (!context) return failed(errors::RedisNoMemory{});
    if (context->err != 0) return broken();
    TRYV(wait_for(POLLOUT, until));
    int error = 0;
    socklen_t size = sizeof error;
    if (::getsockopt(context->fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
    if (error != 0) return failed(std::strerror(error));
    stream.emplace(context->fd);
    return tls.enabled ? encrypt(until) : Result<>();
  }

  Result<> encrypt(const Deadline& until) {
    if (auto begun = stream->encrypt(tls, address.host); !begun) return failed(begun.error());
    for (;;) {
      const auto moved = stream->handshake();
      if (!moved) return failed(moved.error());
      if (moved->wait_for == 0) return {};
      // A server without TLS keeps waiting for the end of a line.
      if (auto waited = wait_for(moved->wait_for, until); !waited)
        return fail(std::move(waited).error().with_advice(errors::RedisTlsAdvice{}));
    }
  }

  void add(std::initializer_list<std::string_view> command) {
    std::vector<const char*> words;
    std::vector<std::size_t> sizes;
    for (const std::string_view word : command) {
      words.push_back(word.data() != nullptr ? word.data() : "");
      sizes.push_back(word.size());
    }
    char* text = nullptr;
    const auto size = redisFormatCommandArgv(&text, static_cast<int>(words.size()), words.data(), sizes.data());
    if (size > 0) output.append(text, static_cast<std::size_t>(size));
    if (size > 0) ++asked;
    refused = refused || size <= 0;
    redisFreeCommand(text);
  }

  // Receives replies while sending: a server whose replies are not read stops accepting commands.
  Result<std::vector<Reply>> exchange() {
    const Deadline until = deadline();
    std::vector<Reply> replies;
    replies.reserve(asked);
    if (refused) return failed(errors::RedisNoMemory{});
    std::string_view left = output;
    while (replies.size() < asked) {
      short events = 0;
      if (!left.empty()) {
        const auto sent = stream->send(left);
        if (!sent) return failed(sent.error());
        left.remove_prefix(sent->bytes);
        events = left.empty() ? short{0} : std::max(sent->wait_for, short{POLLOUT});
      }
      std::array<char, 16u << 10> buffer;
      const auto got = stream->receive(buffer.data(), buffer.size());
      if (!got) return failed(got.error());
      if (got->bytes == 0) TRYV(wait_for(static_cast<short>(events | got->wait_for), until));
      if (redisReaderFeed(context->reader, buffer.data(), got->bytes) != REDIS_OK)
        return failed(errors::RedisNoMemory{});
      TRYV(take_replies(replies));
    }
    output.clear();
    asked = 0;
    return replies;
  }

  Result<> take_replies(std::vector<Reply>& replies) const {
    for (void* next = nullptr; replies.size() < asked; next = nullptr) {
      if (redisGetReplyFromReader(context.get(), &next) != REDIS_OK) return broken();
      if (next == nullptr) return {};
      const std::unique_ptr<void, FreeReply> reply(next);
      replies.push_back(reply_of(*static_cast<redisReply*>(next)));
    }
    return {};
  }
};

Redis::Redis(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Redis::Redis(Redis&&) noexcept = default;
Redis& Redis::operator=(Redis&&) noexcept = default;
Redis::~Redis() = default;

Result<Redis> Redis::connect(const HostAndPort& address, std::string_view password, ExchangeTimeout timeout,
                             const Tls& tls, std::string_view username) {
  auto impl = std::make_unique<Impl>(Impl{.address = address, .timeout = std::move(timeout), .tls = tls});
  TRYV(impl->open(impl->deadline()));
  Redis redis(std::move(impl));
  if (!username.empty()) {
    TRYV(redis.ask({"AUTH", username, password}));
  } else if (!password.empty()) {
    TRYV(redis.ask({"AUTH", password}));
  }
  return redis;
}

void Redis::add(std::initializer_list<std::string_view> command) {
  impl_->add(command);
}

Result<std::vector<Reply>> Redis::exchange() {
  return impl_->exchange();
}

Result<Reply> Redis::ask(std::initializer_list<std::string_view> command) {
  add(command);
  TRY(auto replies, exchange());
  if (replies.back().kind == Reply::Kind::error) return impl_->refused_by_redis(replies.back().text);
  return std::move(replies.back());
}

void Redis::begin() {
  add({"MULTI"});
}

Result<bool> Redis::commit() {
  add({"EXEC"});
  TRY(const auto replies, exchange());
  // The error of a single command says more than the EXECABORT that follows.
  for (const Reply& reply : replies) {
    if (reply.kind == Reply::Kind::error) return impl_->refused_by_redis(reply.text);
  }
  for (const Reply& done : replies.back().items) {
    if (done.kind == Reply::Kind::error) return impl_->refused_by_redis(done.text);
  }
  return replies.back().kind == Reply::Kind::list;
}

const HostAndPort& Redis::address() const {
  return impl_->address;
}

}  // namespace cc::redis
