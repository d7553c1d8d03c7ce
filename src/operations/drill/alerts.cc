#include "operations/drill/alerts.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/drill/json_answer.h"

namespace cc::drill {
namespace {

using namespace std::chrono_literals;

Labels labels_of(const boost::json::value& alert) {
  Labels labels;
  for (const auto& [name, value] : alert.at("labels").as_object())
    labels.emplace(name, value.as_string());
  return labels;
}

bool has_custom_rules(std::string_view file) {
  return file.starts_with(deploy::kCustomFolder) || file.ends_with("/topology.rules.yml");
}

}  // namespace

Result<Alerts> Alerts::open(const MonitoringAccess& access) {
  http::ClientOptions options{.url = access.prometheus, .ca_file = access.ca_file, .timeout = 10s};
  if (!access.login.empty()) options.headers = {{"Authorization", "Basic " + to_base64(access.login)}};
  TRY(http::Client prometheus, http::Client::make(options));
  Alerts alerts(std::move(prometheus));
  if (auto read = alerts.read_rules(); !read) return fail(std::move(read).error().with_context("Prometheus"));
  if (access.alertmanager.empty()) return alerts;
  options.url = access.alertmanager;
  TRY(alerts.alertmanager_, http::Client::make(options));
  std::vector<Alert> none;
  if (auto asked = alerts.mark_delivered(none); !asked)
    return fail(std::move(asked).error().with_context("Alertmanager"));
  return alerts;
}

Result<> Alerts::read_rules() {
  TRY(waits_, read_json(prometheus_.send({.target = "/api/v1/rules?type=alert"}), [&](const boost::json::value& body) {
        std::map<std::string, std::chrono::milliseconds> waits;
        for (const boost::json::value& group : body.at("data").at("groups").as_array()) {
          for (const boost::json::value& rule : group.at("rules").as_array()) {
            const std::string name(rule.at("name").as_string());
            waits[name] = std::chrono::milliseconds(std::llround(1000 * rule.at("duration").to_number<double>()));
            if (has_custom_rules(group.at("file").as_string())) custom_.insert(name);
          }
        }
        return waits;
      }));
  return {};
}

// Includes silenced and inhibited alerts: operators may silence the alerts of a drill.
Result<> Alerts::mark_delivered(std::vector<Alert>& alerts) {
  TRY(const std::vector<Labels> received,
      read_json(alertmanager_->send({.target = "/api/v2/alerts"}), [](const boost::json::value& body) {
        std::vector<Labels> all;
        for (const boost::json::value& each : body.as_array())
          all.push_back(labels_of(each));
        return all;
      }));
  for (Alert& alert : alerts) {
    // Prometheus adds its external labels.
    alert.delivered = alert.firing && std::ranges::any_of(received, [&](const Labels& each) {
                        return std::ranges::includes(each, alert.labels);
                      });
  }
  return {};
}

Result<std::vector<Alert>> Alerts::active() {
  TRY(std::vector<Alert> alerts,
      read_json(prometheus_.send({.target = "/api/v1/alerts"}), [&](const boost::json::value& body) {
        std::vector<Alert> all;
        for (const boost::json::value& each : body.at("data").at("alerts").as_array()) {
          const std::string name(each.at("labels").at("alertname").as_string());
          if (name == "Watchdog") continue;
          const bool firing = each.at("state").as_string() == "firing";
          all.push_back({.name = name,
                         .labels = labels_of(each),
                         .firing = firing,
                         .delivered = firing,
                         .custom = custom_.contains(name)});
        }
        return all;
      }));
  if (alertmanager_) TRYV(mark_delivered(alerts));
  std::ranges::sort(alerts, {}, &Alert::text);
  return alerts;
}

std::chrono::milliseconds Alerts::longest_wait(const std::vector<AlertPattern>& patterns) const {
  std::chrono::milliseconds longest{0};
  for (const AlertPattern& each : patterns)
    if (const auto found = waits_.find(each.name); found != waits_.end()) longest = std::max(longest, found->second);
  return longest;
}

Result<std::vector<std::string>> Alerts::hosts_with(const std::string& query) {
  return read_json(prometheus_.send({.target = "/api/v1/query?query=" + percent_encode(query)}),
                   [](const boost::json::value& body) {
                     std::vector<std::string> hosts;
                     for (const boost::json::value& series : body.at("data").at("result").as_array())
                       hosts.emplace_back(series.at("metric").at("host").as_string());
                     return hosts;
                   });
}

std::string with_short_waits(std::string_view file, std::chrono::seconds wait) {
  // The scrape interval is also the timeout of a scrape, so it cannot be much shorter on a busy machine.
  const std::map<std::string_view, std::chrono::seconds> limits{
      {"for", wait}, {"keep_firing_for", wait}, {"scrape_interval", 2s}, {"evaluation_interval", 1s}};
  std::vector<std::string> lines;
  for (const std::string_view line : split(file, '\n')) {
    lines.emplace_back(line);
    const std::size_t colon = line.find(':');
    const auto limit = limits.find(trim(line.substr(0, colon)));
    if (colon == std::string_view::npos || limit == limits.end()) continue;
    const auto given = parse_duration(trim(line.substr(colon + 1)));
    if (!given || *given > limit->second)
      lines.back() = fmt::format("{}: {}s", line.substr(0, colon), limit->second.count());
  }
  return fmt::format("{}", fmt::join(lines, "\n"));
}

}  // namespace cc::drill
