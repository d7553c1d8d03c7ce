#include "server/redis/primary.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "base/errors.h"
#include "base/text/text.h"
#include "server/redis/errors.h"

namespace cc::redis {
namespace {

// Parses the reply to `ROLE` of a primary: "master", an offset, [[host, port, offset], …].
Result<std::vector<std::string>> replicas_of(Redis& redis) {
  TRY(const Reply role, redis.ask({"ROLE"}));
  const std::string is = role.items.empty() ? "unknown" : role.items.front().text;
  if (is != "master") {
    return fail(errors::RedisNotPrimary{.server = to_string(redis.address()), .role = printable(is, 50)});
  }
  std::vector<std::string> replicas;
  if (role.items.size() < 3) return replicas;
  for (const Reply& replica : role.items[2].items) {
    if (replica.items.size() >= 2)
      replicas.push_back(fmt::format("{}:{}", printable(replica.items[0].text), printable(replica.items[1].text)));
  }
  return replicas;
}

Result<PrimaryConnection> connect_to(const HostAndPort& address, const Servers& servers,
                                     const ExchangeTimeout& timeout) {
  TRY(Redis redis, Redis::connect(address, servers.password, timeout, servers.tls, servers.username));
  TRY(auto replicas, replicas_of(redis));
  return PrimaryConnection{.redis = std::move(redis), .replicas = std::move(replicas)};
}

Result<HostAndPort> ask_sentinel(const HostAndPort& sentinel, const Servers& servers, const ExchangeTimeout& timeout) {
  TRY(Redis redis, Redis::connect(sentinel, servers.sentinel_password, timeout, servers.tls));
  TRY(const Reply reply, redis.ask({"SENTINEL", "get-master-addr-by-name", servers.sentinel_primary}));
  if (reply.items.size() == 2) {
    const auto port = parse_uint(reply.items[1].text, "the port");
    if (port && *port <= 65535)
      return HostAndPort{.host = reply.items[0].text, .port = static_cast<std::uint16_t>(*port)};
  }
  return fail(
      errors::SentinelKnowsNoPrimary{.sentinel = to_string(sentinel), .name = printable(servers.sentinel_primary)});
}

// Asks the Sentinels one after the other, until more than half of all have named the same server.
Result<HostAndPort> ask_sentinels(const Servers& servers, const ExchangeTimeout& timeout) {
  ExchangeTimeout of_one = timeout;
  of_one.each /= 3;  // leaves time for the next Sentinel
  std::optional<Error> none;
  std::map<std::string, std::pair<std::size_t, HostAndPort>> named;
  for (const HostAndPort& sentinel : servers.sentinels) {
    auto address = ask_sentinel(sentinel, servers, of_one);
    if (address) {
      auto& [times, which] = named[to_string(*address)];
      which = *std::move(address);
      if (2 * ++times > servers.sentinels.size()) return which;
    } else {
      none = none ? std::move(*none).with_advice(errors::AfterSemicolon{.text = address.error()})
                  : Error(errors::SentinelsNameNoPrimary{.cause = address.error()});
    }
  }
  if (named.empty()) return fail(none.value_or(errors::SentinelsNameNoPrimary{.cause = ""}));
  return std::ranges::max_element(named, {}, [](const auto& each) { return each.second.first; })->second.second;
}

}  // namespace

Result<PrimaryConnection> find_primary(const Servers& servers, const ExchangeTimeout& timeout) {
  if (servers.sentinels.empty()) return connect_to(servers.address, servers, timeout);
  TRY(const HostAndPort address, ask_sentinels(servers, timeout));
  return connect_to(address, servers, timeout);
}

Result<> still_primary(Redis& redis, const Servers& servers, const ExchangeTimeout& timeout) {
  TRYV(replicas_of(redis));
  if (servers.sentinels.empty()) return {};
  const auto address = ask_sentinels(servers, timeout);
  if (!address || to_string(*address) == to_string(redis.address())) return {};
  return fail(errors::RedisPrimaryMoved{.now = to_string(*address), .before = to_string(redis.address())});
}

}  // namespace cc::redis
