#include "operations/deploy/topology/topology_monitoring.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <optional>
#include <utility>

#include "base/text/text.h"
#include "operations/deploy/topology/errors.h"

namespace cc::deploy {
namespace {

using Type = Monitoring::Receiver::Type;

constexpr std::array<std::pair<std::string_view, Type>, 4> kTypes{
    {{"email", Type::email}, {"slack", Type::slack}, {"webhook", Type::webhook}, {"pagerduty", Type::pagerduty}}};
// Settings of receivers that must not be in a topology, because topologies are shared and stored in Git.
constexpr std::array<std::string_view, 5> kSecrets{"auth_password", "auth_secret", "api_url", "routing_key",
                                                   "service_key"};

Result<Type> type_of(std::string_view text) {
  const auto found = std::ranges::find(kTypes, text, &std::pair<std::string_view, Type>::first);
  if (found != kTypes.end()) return found->second;
  return fail(errors::UnknownReceiverType{.type = text});
}

// A duration as Prometheus and Alertmanager read it: whole numbers with units, from the largest, such as "1h30m".
std::optional<std::chrono::milliseconds> prometheus_duration(std::string_view text) {
  using namespace std::chrono_literals;
  constexpr std::array<std::pair<std::string_view, std::chrono::milliseconds>, 7> kTimeUnits{
      {{"y", 365 * 24h}, {"w", 7 * 24h}, {"d", 24h}, {"h", 1h}, {"m", 1min}, {"s", 1s}, {"ms", 1ms}}};
  if (text.empty()) return {};
  std::chrono::milliseconds sum{0};
  if (text == "0") return sum;
  for (const auto& [name, unit] : kTimeUnits) {
    constexpr std::string_view kDigits = "0123456789";
    constexpr std::size_t kMaxDigits = 8;  // the sum cannot overflow
    const std::size_t digits = text.find_first_not_of(kDigits);
    if (digits == 0 || digits > kMaxDigits) break;
    const std::size_t end = std::min(text.find_first_of(kDigits, digits), text.size());
    if (text.substr(digits, end - digits) != name) continue;
    std::int64_t count = 0;
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the end is given
    std::from_chars(text.data(), text.data() + digits, count);
    sum += count * unit;
    text.remove_prefix(end);
  }
  return text.empty() ? std::optional(sum) : std::nullopt;
}

// Returns the duration if the key is given and valid.
std::optional<std::chrono::milliseconds> read_prometheus_duration(YamlFields& fields, std::string_view name,
                                                                  std::string& into) {
  if (!fields.has(name)) return {};
  fields.read(name, into);
  const auto duration = prometheus_duration(into);
  if (!duration) fields.wrong(name, errors::TopologyNotDuration{});
  return duration;
}

// rate() and increase() need two samples in their range. With fewer, an alert never fires and a panel is empty.
void check_ranges(YamlFields& fields, std::string_view name, std::string_view query, const Monitoring& monitoring) {
  const auto interval = prometheus_duration(monitoring.scrape_interval);
  for (std::size_t at = query.find('['); interval && at != std::string_view::npos; at = query.find('[', at + 1)) {
    const std::string_view text = trim(query.substr(at + 1, query.find(']', at) - at - 1));
    if (const auto range = prometheus_duration(text); range && range->count() > 0 && *range < 2 * *interval) {
      return fields.wrong(
          name, errors::TopologyRangeTooShort{
                    .range = text, .interval = monitoring.scrape_interval, .least = format_duration(2 * *interval)});
    }
  }
}

void read_metrics(YamlFields& fields, Monitoring& monitoring) {
  // The product's rules have ranges from 5 minutes, which need four samples to survive a failed scrape.
  if (const auto interval = read_prometheus_duration(fields, "scrape_interval", monitoring.scrape_interval);
      interval && (*interval < std::chrono::seconds(1) || *interval > std::chrono::minutes(1))) {
    fields.wrong("scrape_interval", errors::TopologyScrapeInterval{});
  }
  read_prometheus_duration(fields, "retention_period", monitoring.retention);
  fields.list("targets", [&](YamlFields& at) {
    auto& target = monitoring.targets.emplace_back();
    at.require("job", "shop");
    at.require("targets", "[\"10.0.0.71:9000\"]");
    at.read("job", target.job);
    at.read("path", target.path);
    at.read("targets", target.targets);
    at.read("labels", target.labels);
  });
}

void read_receiver(YamlFields& at, Monitoring& monitoring) {
  auto& receiver = monitoring.receivers.emplace_back();
  at.require("name", "operators");
  at.require("type", "email");
  at.read("name", receiver.name);
  at.parse<Type>("type", receiver.type, type_of);
  at.read("config", receiver.config);
  for (const std::string_view secret : kSecrets) {
    if (receiver.config.contains(std::string(secret)))
      at.wrong("config", errors::TopologyReceiverSecret{.key = secret});
  }
  const bool unique = std::ranges::count(monitoring.receivers, receiver.name, &Monitoring::Receiver::name) == 1;
  if (!unique) at.wrong("name", errors::TopologyReceiverTwice{.name = receiver.name});
}

void read_route(YamlFields& at, const Monitoring& monitoring, Monitoring::Route& route) {
  at.require("receiver", "operators");
  at.read("receiver", route.receiver);
  if (std::ranges::find(monitoring.receivers, route.receiver, &Monitoring::Receiver::name) ==
      monitoring.receivers.end()) {
    at.wrong("receiver", errors::TopologyNoReceiver{.name = route.receiver});
  }
  at.read("group_by", route.group_by);
  at.read("matchers", route.matchers);
  read_prometheus_duration(at, "group_wait", route.group_wait);
  read_prometheus_duration(at, "group_interval", route.group_interval);
  read_prometheus_duration(at, "repeat_interval", route.repeat_interval);
  at.read("continue", route.continues);
  at.list("routes", [&](YamlFields& child) { read_route(child, monitoring, route.routes.emplace_back()); });
}

void read_alerts(YamlFields& fields, Monitoring& monitoring) {
  fields.list("rules", [&](YamlFields& at) {
    auto& rule = monitoring.rules.emplace_back();
    at.require("name", "ShopSlow");
    at.require("expr", "up == 0");
    at.read("name", rule.name);
    at.read("expr", rule.expr);
    check_ranges(at, "expr", rule.expr, monitoring);
    read_prometheus_duration(at, "duration", rule.duration);
    at.read("labels", rule.labels);
    at.read("annotations", rule.annotations);
  });
  fields.list("receivers", [&](YamlFields& at) { read_receiver(at, monitoring); });
  fields.list("routes", [&](YamlFields& at) { read_route(at, monitoring, monitoring.routes.emplace_back()); });
}

void read_dashboards(YamlFields& fields, Monitoring& monitoring) {
  monitor::Dashboard defaults;
  fields.parse<std::chrono::milliseconds>("refresh_interval", defaults.refresh, monitor::parse_refresh);
  fields.list("templates", [&](YamlFields& at) {
    monitor::Dashboard& dashboard = monitoring.dashboards.emplace_back(defaults);
    monitor::read_dashboard(at, dashboard);
    for (const monitor::Panel& panel : dashboard.panels)
      for (const monitor::Query& query : panel.queries)
        check_ranges(at, "panels", query.text, monitoring);
  });
}

}  // namespace

void read_monitoring(YamlFields& fields, Monitoring& monitoring) {
  fields.section("metrics", [&](YamlFields& at) { read_metrics(at, monitoring); });
  fields.section("alerts", [&](YamlFields& at) { read_alerts(at, monitoring); });
  fields.section("dashboards", [&](YamlFields& at) { read_dashboards(at, monitoring); });
}

}  // namespace cc::deploy
