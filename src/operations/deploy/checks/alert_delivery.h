// Tests the delivery of alerts: sends a test alert, and reads Alertmanager's counters. The default routes send it only
// to the receiver that it names, immediately.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"

namespace cc::deploy {

inline constexpr std::string_view kTestAlertName = "ConfigCenterTest";

struct TestAlert {
  std::string receiver, installation_name;
  std::string id;  // unique, so that Alertmanager does not group or skip it
  Timestamp starts_at;
};

// The body for POST /api/v2/alerts. The alert ends by itself after a minute.
std::string to_json(const TestAlert& alert);

// Counts a receiver's integrations in an alertmanager.yml by type ("email", "webhook", …). Fails with not_found,
// listing the existing receivers, if there is no such receiver.
Result<std::map<std::string, unsigned>> count_receiver_integrations(std::string_view alertmanager_config,
                                                                    std::string_view receiver);

// How many notifications of one integration ("email") succeeded and failed, from Alertmanager's metrics.
struct NotificationCounts {
  double sent = 0, failed = 0;
};
NotificationCounts parse_notification_counts(std::string_view metrics, std::string_view integration);

}  // namespace cc::deploy
