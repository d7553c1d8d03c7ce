// The results of the benchmarks.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

namespace cc::bench {

// The smallest value that is greater than or equal to `percent` of all values (nearest rank). `sorted` must be
// ascending and not empty.
std::uint32_t percentile(const std::vector<std::uint32_t>& sorted, double percent);

struct LoadStats {
  std::vector<std::uint32_t> latencies_us;
  std::map<unsigned, std::uint64_t> status_counts;  // number of responses for each status
  std::uint64_t lost_connections = 0;               // connections that closed before the response
  double seconds = 0;
  std::size_t connections = 0;

  void add(const LoadStats& other);  // adds the results of another thread
  std::uint64_t response_count() const;
  std::uint64_t failure_count() const;  // responses with a status of 400 or more, and lost ones

  // {"requests","seconds","per_second","connections","latency_ms":{"p50","p90","p99","max"},"statuses","lost"}
  boost::json::value to_json();
  std::string to_text();
  // For watch benchmarks: the time from the publish to the last response, instead of a throughput.
  std::string to_watch_text();

 private:
  void sort();
  std::string latency_text() const;
  std::string status_text() const;
};

}  // namespace cc::bench
