#include "base/counter_map.h"

#include <thread>

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(CounterMap, AddsUpTheCountsOfThreads) {
  CounterMap first, second;
  first.add("prod");
  first.add("prod");
  first.add("dev");
  second.add("prod");
  std::map<std::string, std::uint64_t> counts;
  first.merge_into(counts);
  second.merge_into(counts);
  EXPECT_EQ(counts, (std::map<std::string, std::uint64_t>{{"dev", 1}, {"prod", 3}}));
}

// For the thread sanitizer, too.
TEST(CounterMap, CanBeReadWhileCounting) {
  CounterMap counters;
  std::thread counting([&] {
    for (int i = 0; i < 10'000; ++i)
      counters.add(std::to_string(i % 50));
  });
  std::uint64_t last = 0;
  while (last < 10'000) {
    std::map<std::string, std::uint64_t> counts;
    counters.merge_into(counts);
    std::uint64_t sum = 0;
    for (const auto& [name, count] : counts)
      sum += count;
    ASSERT_GE(sum, last);
    last = sum;
  }
  counting.join();
}

}  // namespace
}  // namespace cc
