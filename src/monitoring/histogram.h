// A lock-free latency histogram. Only one thread may call observe(). Any thread may call snapshot(), whose counts and
// sum are not read atomically as a whole.
#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>

namespace cc::monitoring {

class Histogram {
 public:
  // These are inclusive upper bounds. One additional bucket covers everything above them.
  static constexpr std::array<double, 15> kBucketBoundsSeconds = {
      0.00005, 0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5};

  void observe(std::chrono::nanoseconds duration) noexcept {
    const double seconds = std::chrono::duration<double>(duration).count();
    std::size_t i = 0;
    while (i < kBucketBoundsSeconds.size() && seconds > kBucketBoundsSeconds[i])
      ++i;
    increment(bucket_counts_[i], 1);
    increment(sum_nanoseconds_, static_cast<std::uint64_t>(duration.count()));
  }

  struct Snapshot {
    std::array<std::uint64_t, kBucketBoundsSeconds.size() + 1> bucket_counts{};  // Not cumulative.
    double sum_seconds = 0;
    Snapshot& operator+=(const Snapshot& other) {
      for (std::size_t i = 0; i < bucket_counts.size(); ++i)
        bucket_counts[i] += other.bucket_counts[i];
      sum_seconds += other.sum_seconds;
      return *this;
    }
  };
  Snapshot snapshot() const noexcept {
    Snapshot out;
    for (std::size_t i = 0; i < bucket_counts_.size(); ++i)
      out.bucket_counts[i] = bucket_counts_[i].load(std::memory_order_relaxed);
    out.sum_seconds = static_cast<double>(sum_nanoseconds_.load(std::memory_order_relaxed)) / 1e9;
    return out;
  }

 private:
  // With only one writer, no read-modify-write is needed.
  static void increment(std::atomic<std::uint64_t>& counter, std::uint64_t amount) noexcept {
    counter.store(counter.load(std::memory_order_relaxed) + amount, std::memory_order_relaxed);
  }
  std::array<std::atomic<std::uint64_t>, kBucketBoundsSeconds.size() + 1> bucket_counts_{};
  std::atomic<std::uint64_t> sum_nanoseconds_{0};
};

}  // namespace cc::monitoring
