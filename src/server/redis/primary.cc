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
Result<std::vector<std::string>> query_replicas(Connection& redis) {
  TRY(const Reply role, redis.execute({"ROLE"}));
  const std::string role_name = role.elements.empty() ? "unknown" : role.elements.front().text;
  if (role_name != "master") {
    return fail(
        errors::RedisNotPrimary{.server = to_string(redis.address()), .role = escape_unprintable(role_name, 50)});
  }
  std::vector<std::string> replicas;
  if (role.elements.size() < 3) return replicas;
  for (const Reply& replica : role.elements[2].elements) {
    if (replica.elements.size() >= 2)
      replicas.push_back(fmt::format("{}:{}", escape_unprintable(replica.elements[0].text),
                                     escape_unprintable(replica.elements[1].text)));
  }
  return replicas;
}

Result<PrimaryConnection> connect_to(const HostAndPort& address, const ConnectOptions& options,
                                     const CancellableTimeout& timeout) {
  TRY(Connection redis, Connection::connect(address, options.password, timeout, options.tls, options.username));
  TRY(auto replicas, query_replicas(redis));
  return PrimaryConnection{.connection = std::move(redis), .replica_endpoints = std::move(replicas)};
}

Result<HostAndPort> query_sentinel(const HostAndPort& sentinel, const ConnectOptions& options,
                                   const CancellableTimeout& timeout) {
  TRY(Connection redis, Connection::connect(sentinel, options.sentinel_password, timeout, options.tls));
  TRY(const Reply reply, redis.execute({"SENTINEL", "get-master-addr-by-name", options.sentinel_primary_name}));
  if (reply.elements.size() == 2) {
    const auto port = parse_uint(reply.elements[1].text, "the port");
    if (port && *port <= 65535)
      return HostAndPort{.host = reply.elements[0].text, .port = static_cast<std::uint16_t>(*port)};
  }
  return fail(errors::SentinelKnowsNoPrimary{.sentinel = to_string(sentinel),
                                             .name = escape_unprintable(options.sentinel_primary_name)});
}

// Queries the Sentinels in turn until a majority of all of them name the same server.
Result<HostAndPort> query_sentinels(const ConnectOptions& options, const CancellableTimeout& timeout) {
  CancellableTimeout sentinel_timeout = timeout;
  sentinel_timeout.duration /= 3;  // leaves time for the next Sentinel
  std::optional<Error> failure;
  std::map<std::string, std::pair<std::size_t, HostAndPort>> votes;
  for (const HostAndPort& sentinel : options.sentinels) {
    auto address = query_sentinel(sentinel, options, sentinel_timeout);
    if (address) {
      auto& [count, candidate] = votes[to_string(*address)];
      candidate = *std::move(address);
      if (2 * ++count > options.sentinels.size()) return candidate;
    } else {
      failure = failure ? std::move(*failure).with_advice(errors::AfterSemicolon{.text = address.error()})
                        : Error(errors::SentinelsNameNoPrimary{.cause = address.error()});
    }
  }
  if (votes.empty()) return fail(failure.value_or(errors::SentinelsNameNoPrimary{.cause = ""}));
  return std::ranges::max_element(votes, {}, [](const auto& vote) { return vote.second.first; })->second.second;
}

}  // namespace

Result<PrimaryConnection> connect_to_primary(const ConnectOptions& options, const CancellableTimeout& timeout) {
  if (options.sentinels.empty()) return connect_to(options.address, options, timeout);
  TRY(const HostAndPort address, query_sentinels(options, timeout));
  return connect_to(address, options, timeout);
}

Result<> verify_primary(Connection& redis, const ConnectOptions& options, const CancellableTimeout& timeout) {
  TRYV(query_replicas(redis));
  if (options.sentinels.empty()) return {};
  const auto address = query_sentinels(options, timeout);
  if (!address || to_string(*address) == to_string(redis.address())) return {};
  return fail(errors::RedisPrimaryMoved{.now = to_string(*address), .before = to_string(redis.address())});
}

}  // namespace cc::redis
