#include "server/service/cluster/recent_metrics.h"

#include <gmock/gmock.h>

namespace cc::service {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

std::vector<float> first_series(const RecentMetrics::Window& recent) {
  std::vector<float> values;
  for (const auto& sample : recent.samples)
    values.push_back(sample.front());
  return values;
}

TEST(RecentMetrics, KeepsTheLastHour) {
  RecentMetrics metrics;
  EXPECT_THAT(metrics.latest_window(10).samples, IsEmpty());
  const Timestamp begin(std::chrono::hours(1));
  for (std::size_t i = 0; i < RecentMetrics::kMaxSamples + 5; ++i)
    metrics.add(begin + i * RecentMetrics::kSampleInterval, {static_cast<float>(i)});
  EXPECT_THAT(first_series(metrics.latest_window(2)), ElementsAre(363, 364));
  EXPECT_EQ(metrics.latest_window(2).start, begin + 363 * RecentMetrics::kSampleInterval);
  const auto all = metrics.latest_window(1000);
  EXPECT_EQ(all.samples.size(), RecentMetrics::kMaxSamples);
  EXPECT_EQ(first_series(all).front(), 5);
  EXPECT_EQ(all.start, begin + 5 * RecentMetrics::kSampleInterval);
}

TEST(RecentMetrics, UsesLittleMemory) {
  EXPECT_LE(sizeof(RecentMetrics), 100'000u);
}

}  // namespace
}  // namespace cc::service
