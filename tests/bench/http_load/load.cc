#include "http_load/load.h"

#include <algorithm>
#include <deque>
#include <thread>

#include <fmt/format.h>

#include "base/text/text.h"
#include "cli/deferred_signals.h"
#include "cli/terminal.h"

namespace cc::bench {
namespace {

using TimePoint = std::chrono::steady_clock::time_point;
using std::chrono::milliseconds;

constexpr std::chrono::seconds kDrainTimeout(5);

struct MeasurementWindow {
  TimePoint start, end;
};

Result<LoadStats> run_thread(LoadConnections& pool, std::size_t first, const LoadOptions& options,
                             const RequestBuilder& build_request, const MeasurementWindow& window,
                             const std::function<void(TimePoint)>& on_tick) {
  const auto now = [] { return std::chrono::steady_clock::now(); };
  LoadStats stats;
  stats.connections = pool.size();
  stats.latencies_us.reserve(1 << 20);
  std::vector<std::deque<TimePoint>> sent(pool.size());
  bool sending = true;
  std::string out;
  const auto send_one = [&](std::size_t index, TimePoint when) {
    out.clear();
    build_request(first + index, out);
    sent[index].push_back(when);
    pool.send(index, out);
  };
  const auto fill = [&](std::size_t index) {
    for (std::size_t i = 0; i < options.in_flight; ++i)
      send_one(index, now());
  };
  for (std::size_t index = 0; index < pool.size(); ++index)
    fill(index);

  const auto on_reply = [&](std::size_t index, unsigned status) {
    const TimePoint received_at = now();
    if (received_at >= window.start && received_at < window.end) {
      const auto elapsed = std::chrono::duration_cast<std::chrono::microseconds>(received_at - sent[index].front());
      stats.latencies_us.push_back(static_cast<std::uint32_t>(elapsed.count()));
      ++stats.status_counts[status];
    }
    sent[index].pop_front();
    if (sending) send_one(index, received_at);
  };
  const auto on_lost = [&](std::size_t index) {
    ++stats.lost_connections;
    sent[index].clear();
    if (sending) fill(index);
  };
  for (TimePoint tick = now(); tick < window.end && cli::DeferredSignals::pending_signal() == 0; tick = now()) {
    TRYV(pool.poll(milliseconds(100), on_reply, on_lost));
    on_tick(tick);
  }
  // Waits for the remaining responses. Otherwise the server would process these requests after the benchmark has
  // deleted its configs.
  sending = false;
  const auto is_drained = [&] { return std::ranges::all_of(sent, &std::deque<TimePoint>::empty); };
  for (const TimePoint deadline = now() + kDrainTimeout; now() < deadline && !is_drained();)
    TRYV(pool.poll(milliseconds(100), on_reply, on_lost));
  stats.seconds = std::chrono::duration<double>(window.end - window.start).count();
  return stats;
}

}  // namespace

Result<LoadStats> run_load(const Endpoint& endpoint, const LoadOptions& options, const RequestBuilder& build_request) {
  const auto duration = parse_duration(options.duration), warmup = parse_duration(options.warmup);
  if (!duration) return cli::usage_error(duration.error());
  if (!warmup) return cli::usage_error(warmup.error());
  TRYV(raise_file_limit(options.connections));
  const std::size_t threads = std::min(options.threads, options.connections);
  std::vector<std::unique_ptr<LoadConnections>> pools;
  for (std::size_t i = 0; i < threads; ++i) {
    const std::size_t share = options.connections / threads + (i < options.connections % threads ? 1 : 0);
    TRY(auto pool, LoadConnections::open(endpoint, share));
    pools.push_back(std::move(pool));
  }

  const TimePoint start = std::chrono::steady_clock::now();
  const MeasurementWindow window{start + *warmup, start + *warmup + *duration};
  cli::ProgressBar progress("loading (ms)", static_cast<std::uint64_t>((*duration + *warmup).count()));
  std::uint64_t reported = 0;
  const auto show = [&](TimePoint tick) {
    const auto elapsed = static_cast<std::uint64_t>(std::chrono::duration_cast<milliseconds>(tick - start).count());
    progress.advance(elapsed - reported);
    reported = elapsed;
  };
  std::vector<Result<LoadStats>> results(threads);
  std::vector<std::thread> running;
  std::size_t first = 0;
  for (std::size_t i = 0; i < threads; ++i) {
    running.emplace_back([&, i, first] {
      const auto no_op = [](TimePoint) {};
      results[i] = run_thread(*pools[i], first, options, build_request, window,
                              i == 0 ? std::function<void(TimePoint)>(show) : std::function<void(TimePoint)>(no_op));
    });
    first += pools[i]->size();
  }
  for (std::thread& thread : running)
    thread.join();
  if (cli::DeferredSignals::pending_signal() != 0) return fail(Code::unavailable, "interrupted");
  LoadStats total;
  for (Result<LoadStats>& result : results) {
    if (!result) return fail(std::move(result).error());
    total.add(*result);
  }
  return total;
}

std::string format_request_head(std::string_view method, const std::string& target, const Endpoint& endpoint,
                                const std::string& bearer, const std::string& extra_headers) {
  return fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\n{}{}\r\n", method, target, endpoint.host,
                     bearer.empty() ? "" : fmt::format("Authorization: Bearer {}\r\n", bearer), extra_headers);
}

Result<> print_stats(cli::Session& session, LoadStats stats, bool is_watch) {
  TRYV(session.print(stats.to_json(), [&] { return is_watch ? stats.to_watch_text() : stats.to_text(); }));
  if (stats.response_count() == 0) return fail(Code::unavailable, "no responses during the measurement");
  if (stats.failure_count() > 0) {
    return fail(Code::internal, fmt::format("{} of {} requests failed", stats.failure_count(),
                                            stats.response_count() + stats.lost_connections));
  }
  return {};
}

}  // namespace cc::bench
