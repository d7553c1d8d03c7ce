#include "server/node/edge_copy_factory.h"

#include <utility>

#include "base/text/text.h"
#include "server/node/raft_future.h"

namespace cc::node {
namespace {

using namespace std::chrono_literals;

// Waits until this node's state contains everything that any node may have applied.
bool catch_up(consensus::Log& log) {
  constexpr auto kTimeout = 2s;
  RaftFuture<void> barrier;
  log.read_barrier(kTimeout, barrier.make_completion_callback());
  return barrier.get({}, kTimeout) && log.flush(kTimeout);
}

}  // namespace

Result<std::optional<redis::ConnectOptions>> make_redis_options(const Settings& settings) {
  const auto& cache = settings.cache;
  const bool uses_sentinels = !trim(cache.sentinels).empty();
  if (cache.host.empty() && !uses_sentinels) return std::nullopt;
  redis::ConnectOptions servers{.address = {.host = cache.host, .port = cache.port},
                                .sentinels = {},
                                .sentinel_primary_name = cache.sentinel_primary,
                                .password = cache.password,
                                .sentinel_password = cache.sentinel_password,
                                .tls = {.enabled = cache.tls_enabled,
                                        .ca_file = cache.tls_ca_file,
                                        .certificate_file = cache.tls_certificate_file,
                                        .key_file = cache.tls_key_file},
                                .username = cache.username};
  if (!uses_sentinels) return servers;
  for (const std::string_view endpoint : split(cache.sentinels, ',')) {
    TRY(auto sentinel, parse_host_and_port(trim(endpoint)));
    servers.sentinels.push_back(std::move(sentinel));
  }
  return servers;
}

std::unique_ptr<redis::EdgeCopy> make_edge_copy(const redis::ConnectOptions& redis, const Settings& settings,
                                                const Path& state_file, EventNotifier& commit_notifier,
                                                consensus::Log& log, const Clock& clock) {
  const redis::EdgeCopyWriter::Dependencies source{.state_file = state_file,
                                                   .commit_notifier = commit_notifier,
                                                   .wait_until_caught_up = [&log] { return catch_up(log); }};
  return std::make_unique<redis::EdgeCopy>(redis, settings.cache.key_prefix, source, clock);
}

}  // namespace cc::node
