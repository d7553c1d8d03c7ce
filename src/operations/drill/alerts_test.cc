#include "operations/drill/alerts.h"

#include <gtest/gtest.h>

namespace cc::drill {
namespace {

TEST(WithShortWaits, ShortensWaitsAndIntervalsButNoExpression) {
  EXPECT_EQ(with_short_waits("  scrape_interval: 15s\n  expr: rate(a[5m]) > 60\n  for: 1h30m\n  for: 0m\n  for: 5s\n",
                             std::chrono::seconds(12)),
            "  scrape_interval: 2s\n  expr: rate(a[5m]) > 60\n  for: 12s\n  for: 0m\n  for: 5s\n");
}

}  // namespace
}  // namespace cc::drill
