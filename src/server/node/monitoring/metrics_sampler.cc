#include "server/node/monitoring/metrics_sampler.h"

#include <unistd.h>

#include <cmath>
#include <limits>
#include <map>
#include <sstream>

#include "base/mutex.h"
#include "base/system/file.h"

namespace cc::node {
namespace {

constexpr double kNoValue = std::numeric_limits<double>::quiet_NaN();

// Counters that only increase, and current values.
struct Totals {
  std::uint64_t requests = 0, errors = 0, publishes = 0;
  monitoring::Histogram::Snapshot latencies, commits;
  double watchers = 0, memory = 0, disk_used = 0, disk_free = kNoValue;
};

double resident_bytes() {
  const auto statm = read_file("/proc/self/statm");
  if (!statm) return kNoValue;
  std::istringstream in(*statm);
  double size = 0, resident = 0;
  in >> size >> resident;
  return resident * static_cast<double>(::sysconf(_SC_PAGESIZE));
}

Totals collect_totals(const MetricsSources& sources, std::size_t watchers) {
  Totals totals{.watchers = static_cast<double>(watchers), .memory = resident_bytes()};
  std::map<monitoring::RequestStats::RouteMethodStatus, std::uint64_t> counts;
  std::map<std::string, monitoring::Histogram::Snapshot> latencies;
  for (const auto& thread : sources.io_threads)
    thread->request_stats().merge_into(counts, latencies);
  for (const auto& [key, count] : counts) {
    totals.requests += count;
    if (std::get<unsigned>(key) >= 500) totals.errors += count;
  }
  for (const auto& [route, sample] : latencies)
    totals.latencies += sample;
  totals.commits = sources.node_stats.commit_latency.snapshot();
  {
    const MutexLock lock(sources.node_stats.mutex);
    for (const auto& [environment, count] : sources.node_stats.publishes_by_environment)
      totals.publishes += count;
  }
  const consensus::Status log = sources.log.status();
  const Path& directory = sources.settings.data_dir;
  totals.disk_used = static_cast<double>(state_size_bytes(directory) + log.log_bytes + log.snapshot_bytes);
  if (const auto free = free_disk_bytes(directory)) totals.disk_free = static_cast<double>(*free);
  return totals;
}

// Has the order of contract::kMetricSeries.
service::RecentMetrics::Sample make_sample(const Totals& now, const Totals& before, double seconds) {
  const auto rate = [&](std::uint64_t Totals::* total) {
    return static_cast<double>(now.*total - before.*total) / seconds;
  };
  const std::array<double, contract::kMetricSeries.size()> values = {
      rate(&Totals::requests),
      rate(&Totals::errors),
      compute_interval_p99_ms(now.latencies, before.latencies),
      rate(&Totals::publishes),
      compute_interval_p99_ms(now.commits, before.commits),
      now.watchers,
      now.memory,
      now.disk_used,
      now.disk_free};
  service::RecentMetrics::Sample sample{};
  for (std::size_t i = 0; i < values.size(); ++i)
    sample.at(i) = static_cast<float>(values.at(i));
  return sample;
}

}  // namespace

double compute_interval_p99_ms(const monitoring::Histogram::Snapshot& current,
                               const monitoring::Histogram::Snapshot& previous) {
  constexpr double kQuantile = 0.99;
  constexpr auto& kBounds = monitoring::Histogram::kBucketBoundsSeconds;
  std::array<std::uint64_t, kBounds.size() + 1> counts{};
  std::uint64_t total = 0;
  for (std::size_t i = 0; i < counts.size(); ++i)
    total += counts.at(i) = current.bucket_counts.at(i) - previous.bucket_counts.at(i);
  if (total == 0) return kNoValue;
  const double rank = kQuantile * static_cast<double>(total);
  double below = 0;
  for (std::size_t i = 0; i < kBounds.size(); ++i) {
    const auto bucket_count = static_cast<double>(counts.at(i));
    if (below + bucket_count >= rank) {
      const double from = i == 0 ? 0 : kBounds.at(i - 1);
      return 1000 * (from + (kBounds.at(i) - from) * (rank - below) / bucket_count);
    }
    below += bucket_count;
  }
  return 1000 * kBounds.back();
}

Task<> run_metrics_sampler(MetricsSources sources, service::RecentMetrics& recent_metrics, const Clock& clock) {
  asio::steady_timer timer(co_await asio::this_coro::executor);
  std::optional<Totals> before;
  for (SteadyTime last = clock.now();;) {
    std::size_t watchers = 0;
    for (const auto& thread : sources.io_threads)
      watchers += (co_await offload(thread->io_context(), [&] { return thread->stats(); })).watcher_count;
    const Totals totals = co_await offload(sources.workers, [&] { return collect_totals(sources, watchers); });
    const SteadyTime now = clock.now();
    const double seconds =
        std::chrono::duration<double>(before ? now - last : service::RecentMetrics::kSampleInterval).count();
    recent_metrics.add(clock.wall_time(), make_sample(totals, before.value_or(totals), seconds));
    before = totals;
    last = now;
    timer.expires_after(service::RecentMetrics::kSampleInterval);
    co_await timer.async_wait(asio::use_awaitable);
  }
}

}  // namespace cc::node
