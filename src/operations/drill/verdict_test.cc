#include "operations/drill/verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operations/drill/target.h"

namespace cc::drill {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// A replica of PostgreSQL is down, and everything goes as it should.
class DrillVerdict : public testing::Test {
 protected:
  using enum Problem::Type;

  static Alert down(const std::string& host) {
    return {.name = "ComponentDown", .labels = {{"host", host}, {"job", "postgres"}, {"severity", "warning"}}};
  }

  Fault fault = choose(faults_of(parts_of_playground(3), "node1"), {"database/postgres2"}, false).value().at(0);
  Observation seen{.alerts = {{.alert = down("postgres2")}}, .well_after = std::chrono::seconds(3)};
};

TEST_F(DrillVerdict, PassesWithTheRequiredAndTheAllowedAlerts) {
  seen.alerts.push_back({.alert = {.name = "PostgresSlotUnused"}});
  EXPECT_THAT(judge(fault, seen), IsEmpty());
}

TEST_F(DrillVerdict, FailsWithoutAnAlert) {
  seen.alerts.clear();
  EXPECT_THAT(judge(fault, seen), ElementsAre(Problem{missing_alert, "ComponentDown (postgres, postgres2)"}));
}

TEST_F(DrillVerdict, FailsIfTheAlertDoesNotReachAlertmanager) {
  seen.alerts[0].alert.delivered = false;
  EXPECT_FALSE(has_required_alerts(fault, seen.alerts));
  EXPECT_THAT(judge(fault, seen), ElementsAre(Problem{undelivered_alert, "ComponentDown (postgres, postgres2)"}));
}

TEST_F(DrillVerdict, FailsForAnAlertAboutAHealthyPart) {
  seen.alerts.push_back({.alert = down("postgres3")});
  seen.alerts.push_back({.alert = {.name = "RedisNoPrimary"}});
  EXPECT_THAT(judge(fault, seen), ElementsAre(Problem{wrong_alert, "ComponentDown (postgres, postgres3)"},
                                              Problem{wrong_alert, "RedisNoPrimary"}));
}

TEST_F(DrillVerdict, DoesNotJudgeSymptomsOrTheOperatorsOwnAlerts) {
  seen.alerts.push_back({.alert = {.name = "ConfigCenterRestarts"}});
  seen.alerts.push_back({.alert = {.name = "ShopIsSlow", .custom = true}});
  EXPECT_THAT(judge(fault, seen), IsEmpty());
}

TEST_F(DrillVerdict, AcceptsFailedReadsOnlyInAnOutage) {
  seen.clients.reads = {.sent = 100, .failed = 1};
  seen.clients.read_error = "503";
  EXPECT_THAT(judge(fault, seen), ElementsAre(Problem{failed_reads, "1 (503)"}));
  fault.outage = true;
  EXPECT_THAT(judge(fault, seen), IsEmpty());
}

TEST_F(DrillVerdict, NeverAcceptsALostChange) {
  fault.outage = true;
  seen.clients.lost = 2;
  EXPECT_THAT(judge(fault, seen), ElementsAre(Problem{lost_changes, "2"}));
}

TEST_F(DrillVerdict, FailsIfChangesStallOrThePartDoesNotRecover) {
  seen.stalled = Error{Code::internal, "archive"};
  seen.well_after.reset();
  seen.error = Error{Code::internal, "down"};
  EXPECT_THAT(judge(fault, seen), ElementsAre(Problem{stalled, "archive"}, Problem{not_well, "down"}));
}

TEST_F(DrillVerdict, CriticalAlertsAndLostRedundancyMeanUnhealthy) {
  EXPECT_TRUE(means_unhealthy(down("postgres3")));
  EXPECT_TRUE(means_unhealthy({.name = "HostDown", .labels = {{"severity", "critical"}}, .firing = false}));
  EXPECT_FALSE(means_unhealthy({.name = "HostBusy", .labels = {{"severity", "warning"}}}));
  EXPECT_FALSE(means_unhealthy({.name = "ConfigCenterAvailabilityBurnsFast", .labels = {{"severity", "critical"}}}));
}

}  // namespace
}  // namespace cc::drill
