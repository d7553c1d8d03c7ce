#include "server/node/edge_copy.h"

#include <utility>

#include "base/text/text.h"
#include "server/node/leader/wait_for_log.h"

namespace cc::node {
namespace {

using namespace std::chrono_literals;

// Waits until this node's state contains everything that any node may have applied.
bool catch_up(consensus::Log& log) {
  constexpr auto kTimeout = 2s;
  LogFuture<void> reached;
  log.read_barrier(kTimeout, reached.callback());
  return reached.get({}, kTimeout) && log.flush(kTimeout);
}

}  // namespace

Result<std::optional<redis::Servers>> redis_of(const Settings& settings) {
  const auto& cache = settings.cache;
  const bool by_sentinels = !trim(cache.sentinels).empty();
  if (cache.host.empty() && !by_sentinels) return std::nullopt;
  redis::Servers servers{.address = {.host = cache.host, .port = cache.port},
                         .sentinels = {},
                         .sentinel_primary = cache.sentinel_primary,
                         .password = cache.password,
                         .sentinel_password = cache.sentinel_password,
                         .tls = {.enabled = cache.tls_enabled,
                                 .ca_file = cache.tls_ca_file,
                                 .certificate_file = cache.tls_certificate_file,
                                 .key_file = cache.tls_key_file},
                         .username = cache.username};
  if (!by_sentinels) return servers;
  for (const std::string_view each : split(cache.sentinels, ',')) {
    TRY(auto sentinel, parse_host_and_port(trim(each)));
    servers.sentinels.push_back(std::move(sentinel));
  }
  return servers;
}

std::unique_ptr<redis::EdgeCopy> make_edge(const redis::Servers& redis, const Settings& settings,
                                           const Path& state_file, EventNotifier& committed, consensus::Log& log,
                                           const Clock& clock) {
  const redis::CopyWriter::Source source{
      .state_file = state_file, .committed = committed, .catch_up = [&log] { return catch_up(log); }};
  return std::make_unique<redis::EdgeCopy>(redis, settings.cache.key_prefix, source, clock);
}

}  // namespace cc::node
