#include "http_load/load_stats.h"

#include <algorithm>
#include <cmath>

#include <boost/json.hpp>
#include <fmt/format.h>

namespace cc::bench {
namespace {

double to_milliseconds(std::uint32_t us) {
  return static_cast<double>(us) / 1000;
}

// Formats 1234567 as "1,234,567".
std::string format_thousands(std::uint64_t number) {
  std::string out = std::to_string(number);
  for (std::size_t index = out.size(); index > 3;)
    out.insert(index -= 3, ",");
  return out;
}

}  // namespace

std::uint32_t percentile(const std::vector<std::uint32_t>& sorted, double percent) {
  const auto rank = static_cast<std::size_t>(std::ceil(percent / 100 * static_cast<double>(sorted.size())));
  return sorted[std::clamp<std::size_t>(rank, 1, sorted.size()) - 1];
}

void LoadStats::add(const LoadStats& other) {
  latencies_us.insert(latencies_us.end(), other.latencies_us.begin(), other.latencies_us.end());
  for (const auto& [status, count] : other.status_counts)
    status_counts[status] += count;
  lost_connections += other.lost_connections;
  seconds = std::max(seconds, other.seconds);
  connections += other.connections;
}

std::uint64_t LoadStats::response_count() const {
  std::uint64_t sum = 0;
  for (const auto& [status, count] : status_counts)
    sum += count;
  return sum;
}

std::uint64_t LoadStats::failure_count() const {
  std::uint64_t sum = lost_connections;
  for (const auto& [status, count] : status_counts)
    if (status >= 400) sum += count;
  return sum;
}

void LoadStats::sort() {
  std::ranges::sort(latencies_us);
}

boost::json::value LoadStats::to_json() {
  sort();
  boost::json::object latency, by_status;
  if (!latencies_us.empty()) {
    latency = {{"p50", to_milliseconds(percentile(latencies_us, 50))},
               {"p90", to_milliseconds(percentile(latencies_us, 90))},
               {"p99", to_milliseconds(percentile(latencies_us, 99))},
               {"max", to_milliseconds(latencies_us.back())}};
  }
  for (const auto& [status, count] : status_counts)
    by_status[std::to_string(status)] = count;
  return {{"requests", response_count()},
          {"seconds", seconds},
          {"per_second", seconds > 0 ? static_cast<double>(response_count()) / seconds : 0.0},
          {"connections", connections},
          {"latency_ms", latency},
          {"statuses", by_status},
          {"lost", lost_connections}};
}

std::string LoadStats::to_text() {
  sort();
  std::string out = fmt::format("requests    {} in {:.1f} s over {} connections\n", format_thousands(response_count()),
                                seconds, format_thousands(connections));
  if (seconds > 0) {
    out += fmt::format("throughput  {} requests/s\n",
                       format_thousands(static_cast<std::uint64_t>(static_cast<double>(response_count()) / seconds)));
  }
  return out + latency_text() + status_text();
}

std::string LoadStats::to_watch_text() {
  sort();
  std::string out = fmt::format("watchers    {}, one connection each\n", format_thousands(connections));
  if (!latencies_us.empty() && lost_connections == 0) {
    out += fmt::format("answered    all within {:.1f} ms after the publish\n", to_milliseconds(latencies_us.back()));
  }
  return out + latency_text() + status_text();
}

std::string LoadStats::latency_text() const {
  if (latencies_us.empty()) return "";
  return fmt::format("latency     p50 {:.3f} ms   p90 {:.3f} ms   p99 {:.3f} ms   max {:.3f} ms\n",
                     to_milliseconds(percentile(latencies_us, 50)), to_milliseconds(percentile(latencies_us, 90)),
                     to_milliseconds(percentile(latencies_us, 99)), to_milliseconds(latencies_us.back()));
}

std::string LoadStats::status_text() const {
  std::string line;
  for (const auto& [status, count] : status_counts)
    line += fmt::format("{}{}: {}", line.empty() ? "" : "   ", status, format_thousands(count));
  std::string out = fmt::format("statuses    {}\n", line.empty() ? "none" : line);
  if (lost_connections > 0)
    out += fmt::format("lost        {} connections closed before the response\n", format_thousands(lost_connections));
  return out;
}

}  // namespace cc::bench
