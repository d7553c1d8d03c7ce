#include <gtest/gtest.h>

#include "store/state/cluster_clock.h"
#include "store/state/sqlite/database.h"
#include "store/state/state_fixture.h"

namespace cc::state {
namespace {

using namespace std::chrono_literals;

TEST(RevisionAge, CountsFromTheNextRevision) {
  const ClusterClock ages({{.cluster_uptime = 1h, .revision = 5},
                           {.cluster_uptime = 3h, .revision = 5},
                           {.cluster_uptime = 4h, .revision = 9}});
  EXPECT_EQ(ages.uptime(), 4h);
  EXPECT_EQ(ages.revision_age(9), 0ms);
  EXPECT_EQ(ages.revision_age(5), 0ms) << "something newer was seen just now";
  EXPECT_EQ(ages.revision_age(3), 3h);
  EXPECT_EQ(ClusterClock().revision_age(1), 0ms);
}

class ClusterClockTest : public StateTest {};

TEST_F(ClusterClockTest, NeverDecreasesAndFitsACentury) {
  {
    Database database(file, Database::OpenMode::write);
    for (std::uint64_t hour = 1; hour <= 24 * 365; ++hour)
      advance_cluster_clock(
          database, {.cluster_uptime = std::chrono::hours(100 * hour), .revision = hour, .last_audit_id = hour});
    advance_cluster_clock(database, {.cluster_uptime = 1h, .revision = 1, .last_audit_id = 1});
    EXPECT_LT(database.query_uint("SELECT count(*) FROM elapsed"), 1000u);
  }
  const ClusterClock ages = read_cluster_clock(file).value();
  EXPECT_EQ(ages.uptime(), std::chrono::hours(100 * 24 * 365));
  for (const std::uint64_t revision : {100u, 5000u, 8700u}) {
    const auto age = std::chrono::hours(100 * (24 * 365 - revision));
    EXPECT_LE(ages.revision_age(revision), age);
    EXPECT_GE(ages.revision_age(revision), age - age / 20 - 200h);
  }
}

}  // namespace
}  // namespace cc::state
