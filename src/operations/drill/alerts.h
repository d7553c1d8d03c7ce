// Reads the alerts of a running Prometheus and Alertmanager.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "net/http/client/client.h"
#include "operations/drill/verdict.h"

namespace cc::drill {

struct MonitoringAccess {
  std::string prometheus, alertmanager;  // URLs; no Alertmanager: empty
  std::string ca_file = {};
  std::string login = {};  // "user:password"; empty: none
};

// All calls block. Not thread-safe.
class Alerts {
 public:
  // Reads the rules. unavailable if Prometheus or Alertmanager cannot be reached.
  static Result<Alerts> open(const MonitoringAccess& access);

  // The pending and firing alerts, without the one that always fires.
  Result<std::vector<Alert>> active();
  // The longest time for which one of these alerts is pending before it fires.
  std::chrono::milliseconds longest_wait(const std::vector<AlertPattern>& patterns) const;
  // The label `host` of each series that the query of Prometheus finds.
  Result<std::vector<std::string>> hosts_with(const std::string& query);

 private:
  explicit Alerts(http::Client prometheus) : prometheus_(std::move(prometheus)) {}
  Result<> read_rules();
  Result<> mark_delivered(std::vector<Alert>& alerts);

  http::Client prometheus_;
  std::optional<http::Client> alertmanager_;
  std::map<std::string, std::chrono::milliseconds> waits_;  // by the name of the alert
  std::set<std::string> custom_;                            // names of the operator's own alerts
};

// A file of Prometheus, with rules or settings, in which no alert is pending for longer than `wait`, and in which
// scrapes and evaluations are frequent enough for that. Expressions are unchanged.
std::string with_short_waits(std::string_view file, std::chrono::seconds wait);

}  // namespace cc::drill
