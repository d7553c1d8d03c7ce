// Makes a fuzz target fail if one input takes too much processor time or memory. It works with libFuzzer and with
// replay.cc. A busy machine does not matter, because waiting is not counted.
#pragma once

#include <chrono>
#include <cstdint>
#include <ctime>
#include <fstream>
#include <string>
#include <string_view>

#include "require.h"

namespace cc::fuzz {

// Measures all threads of the process from its construction to its destruction.
class CostLimit {
 public:
  explicit CostLimit(std::chrono::milliseconds max_cpu_time = std::chrono::seconds(1),
                     std::int64_t max_memory_mib = 128)
      : max_time_(max_cpu_time * kSlowdown), max_kib_(max_memory_mib * 1024 * kMemoryFactor) {}
  CostLimit(const CostLimit&) = delete;
  CostLimit& operator=(const CostLimit&) = delete;

  ~CostLimit() {
    const std::chrono::milliseconds used = cpu_time() - time_before_;
    require(used <= max_time_, "an input takes at most " + std::to_string(max_time_.count()) +
                                   " ms of processor time, not " + std::to_string(used.count()));
    // The peak is that of the process. If it has not risen, this input needed less than an earlier one.
    const std::int64_t peak = peak_kib();
    const std::int64_t grown = peak > peak_before_ ? peak - resident_before_ : 0;
    require(grown <= max_kib_,
            "an input takes at most " + std::to_string(max_kib_) + " KiB of memory, not " + std::to_string(grown));
  }

 private:
  // Sanitizers slow the code down, and keep freed memory.
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer) || !defined(__OPTIMIZE__)
  static constexpr int kSlowdown = 20, kMemoryFactor = 4;
#else
  static constexpr int kSlowdown = 1, kMemoryFactor = 1;
#endif

  static std::chrono::milliseconds cpu_time() {
    timespec now{};
    ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return std::chrono::milliseconds(now.tv_sec * 1000 + now.tv_nsec / 1'000'000);
  }
  static std::int64_t status_kib(std::string_view field) {
    std::ifstream file("/proc/self/status");
    for (std::string line; std::getline(file, line);) {
      if (line.starts_with(field)) return std::stoll(line.substr(field.size()));
    }
    return 0;
  }
  // The peak from getrusage() survives exec, so it would begin at the size of the process that started this one.
  static std::int64_t peak_kib() { return status_kib("VmHWM:"); }
  static std::int64_t resident_kib() { return status_kib("VmRSS:"); }

  const std::chrono::milliseconds max_time_;
  const std::int64_t max_kib_;
  const std::int64_t resident_before_ = resident_kib(), peak_before_ = peak_kib();
  const std::chrono::milliseconds time_before_ = cpu_time();
};

}  // namespace cc::fuzz
