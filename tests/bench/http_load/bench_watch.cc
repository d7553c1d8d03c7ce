#include <thread>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/address.h"
#include "cli/deferred_signals.h"
#include "cli/option_validators.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "http_load/bench_config.h"
#include "http_load/commands.h"
#include "http_load/load.h"

namespace cc::bench {
namespace {

using TimePoint = std::chrono::steady_clock::time_point;
using std::chrono::milliseconds;

constexpr std::string_view kMaxWait = "5m";

struct BenchWatchOptions {
  std::string protocol = "config-center";
  std::size_t watchers = 1000, rounds = 1;
  std::string settle = "1s", timeout = "30s";
  BenchConfigOptions config_options;
};

// The path of a request that waits for a revision newer than this one.
std::string poll_target(std::string_view protocol, const ConfigAddress& address, Revision revision) {
  if (protocol == "consul") return fmt::format("/v1/kv/{}?index={}&wait={}", address.to_string(), revision, kMaxWait);
  if (protocol == "apollo") {
    const boost::json::array followed{{{"namespaceName", address.name}, {"notificationId", revision}}};
    return fmt::format("/apollo/{}/notifications/v2?appId={}&cluster={}&notifications={}",
                       percent_encode(address.environment), percent_encode(address.application),
                       percent_encode(address.cluster), percent_encode(boost::json::serialize(followed)));
  }
  return api_client::make_request(
             contract::kReadConfig,
             {.address = address, .after_revision = revision, .wait_timeout = std::string(kMaxWait)})
      .target;
}

class WatchBenchmark {
 public:
  WatchBenchmark(const BenchWatchOptions& options, LoadConnections& pool, BenchConfigs& configs)
      : options_(options), pool_(pool), configs_(configs) {}

  Result<LoadStats> run(const Endpoint& endpoint, const std::string& token, milliseconds settle, milliseconds timeout) {
    const ConfigAddress address = configs_.reserve_address("watch");
    TRY(Revision revision, configs_.publish(address, "bench watch"));
    stats_.connections = pool_.size();
    for (std::size_t round = 1; round <= options_.rounds; ++round) {
      TRYV(arm(format_request_head("GET", poll_target(options_.protocol, address, revision), endpoint, token), settle));
      TRY(revision, publish_and_collect(address, round, timeout));
    }
    return stats_;
  }

 private:
  static TimePoint now() { return std::chrono::steady_clock::now(); }

  // Sends a waiting request on each connection, and checks that none is answered yet.
  Result<> arm(const std::string& request, milliseconds settle) {
    response_count_ = 0;
    cli::ProgressBar progress("waiting", pool_.size());
    for (std::size_t index = 0; index < pool_.size(); ++index) {
      pool_.send(index, request);
      progress.advance();
    }
    const auto too_early = [&](std::size_t, unsigned status) {
      ++response_count_;
      early_status_ = status;
    };
    const auto lost = [&](std::size_t) { ++stats_.lost_connections; };
    for (const TimePoint deadline = now() + settle; now() < deadline && cli::DeferredSignals::pending_signal() == 0;)
      TRYV(pool_.poll(std::chrono::duration_cast<milliseconds>(deadline - now()) + milliseconds(1), too_early, lost));
    if (cli::DeferredSignals::pending_signal() != 0) return fail(Code::unavailable, "interrupted");
    if (response_count_ > 0) {
      return fail(Code::internal,
                  fmt::format("{} of {} requests were answered before the change, the last with status {}",
                              response_count_, pool_.size(), early_status_));
    }
    if (stats_.lost_connections > 0) {
      return fail(Code::unavailable, fmt::format("the server closed {} of {} connections; it may allow fewer "
                                                 "(server.max_connections, or its limit on open files)",
                                                 stats_.lost_connections, pool_.size()));
    }
    return {};
  }

  Result<Revision> publish_and_collect(const ConfigAddress& address, std::size_t round, milliseconds timeout) {
    const TimePoint start = now();
    Result<Revision> published = 0;
    std::thread publisher([&] { published = configs_.publish(address, fmt::format("round {}", round)); });
    const auto on_reply = [&](std::size_t, unsigned status) {
      ++response_count_;
      ++stats_.status_counts[status];
      stats_.latencies_us.push_back(
          static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::microseconds>(now() - start).count()));
    };
    const auto on_lost = [&](std::size_t) { ++stats_.lost_connections; };
    Result<> polled;
    while (polled && response_count_ + stats_.lost_connections < pool_.size() && now() < start + timeout &&
           cli::DeferredSignals::pending_signal() == 0)
      polled = pool_.poll(milliseconds(100), on_reply, on_lost);
    stats_.seconds += std::chrono::duration<double>(now() - start).count();
    publisher.join();
    if (cli::DeferredSignals::pending_signal() != 0) return fail(Code::unavailable, "interrupted");
    if (!published) return published;
    if (!polled) return fail(std::move(polled).error());
    stats_.lost_connections += pool_.size() - response_count_ - stats_.lost_connections;
    return published;
  }

  const BenchWatchOptions& options_;
  LoadConnections& pool_;
  BenchConfigs& configs_;
  LoadStats stats_;
  std::size_t response_count_ = 0;
  unsigned early_status_ = 0;
};

Result<> bench_watch(cli::Session& session, const BenchWatchOptions& options) {
  const auto settle = parse_duration(options.settle), timeout = parse_duration(options.timeout);
  if (!settle) return cli::usage_error(settle.error());
  if (!timeout) return cli::usage_error(timeout.error());
  TRY(const std::string url, session.current_server_url());
  TRY(const std::string token, session.token());
  TRY(const Endpoint endpoint, Endpoint::from_url(url));
  BenchConfigs configs(session, options.config_options);
  TRYV(raise_file_limit(options.watchers));
  TRY(const auto pool, LoadConnections::open(endpoint, options.watchers));
  TRY(LoadStats stats, WatchBenchmark(options, *pool, configs).run(endpoint, token, *settle, *timeout));
  return print_stats(session, std::move(stats), true);
}

}  // namespace

void add_bench_watch(CLI::App& bench, cli::Session& session) {
  auto options = std::make_shared<BenchWatchOptions>();
  CLI::App* command = cli::add_command(
      bench, "watch",
      "Watch a config on many connections, publish it, and measure how long it takes to reach them all");
  command->add_option("-w,--watchers", options->watchers, "Number of watching connections")
      ->capture_default_str()
      ->check(cli::in_range(1, 1'000'000))
      ->type_name("N");
  command->add_option("--protocol", options->protocol, "Protocol to long-poll with")
      ->capture_default_str()
      ->check(cli::one_of({"config-center", "apollo", "consul"}))
      ->type_name("NAME");
  command->add_option("--rounds", options->rounds, "Number of repetitions")
      ->capture_default_str()
      ->check(cli::in_range(1, 1'000'000))
      ->type_name("N");
  command->add_option("--settle", options->settle, "Pause between the last request and the publish")
      ->capture_default_str()
      ->type_name("DURATION");
  command->add_option("--timeout", options->timeout, "Response timeout; later responses count as lost")
      ->capture_default_str()
      ->type_name("DURATION");
  add_config_options(*command, options->config_options);
  command->footer(cli::format_examples({
      "http_load watch",
      "http_load watch --watchers 15000 -o json      latency is measured from the publish to each "
      "response",
  }));
  cli::set_handler(*command, session, [&session, options] { return bench_watch(session, *options); });
}

}  // namespace cc::bench
