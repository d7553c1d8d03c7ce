#include "server/node/monitoring/metrics_sampler.h"

#include <cmath>

#include <gmock/gmock.h>

namespace cc::node {
namespace {

using namespace std::chrono_literals;

TEST(P99, IsEstimatedWithinItsBucket) {
  monitoring::Histogram histogram;
  EXPECT_TRUE(std::isnan(compute_interval_p99_ms(histogram.snapshot(), {})));
  for (int i = 0; i < 99; ++i)
    histogram.observe(80us);
  const auto before = histogram.snapshot();
  EXPECT_NEAR(compute_interval_p99_ms(before, {}), 0.0995, 1e-9);
  histogram.observe(3ms);
  EXPECT_NEAR(compute_interval_p99_ms(histogram.snapshot(), {}), 0.1, 1e-9) << "one of a hundred may be slower";
  EXPECT_NEAR(compute_interval_p99_ms(histogram.snapshot(), before), 4.975, 1e-9) << "only what came since";
  histogram.observe(1h);
  EXPECT_NEAR(compute_interval_p99_ms(histogram.snapshot(), before), 5000, 1e-9);
}

}  // namespace
}  // namespace cc::node
