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

using ReceiverType = MonitoringSpec::Receiver::Type;

constexpr std::array<std::pair<std::string_view, ReceiverType>, 4> kReceiverTypes{
    {{"email", ReceiverType::email},
     {"slack", ReceiverType::slack},
     {"webhook", ReceiverType::webhook},
     {"pagerduty", ReceiverType::pagerduty}}};
// Settings of receivers that must not be in a topology, because topologies are shared and stored in Git.
constexpr std::array<std::string_view, 5> kReceiverSecretKeys{"auth_password", "auth_secret", "api_url", "routing_key",
                                                              "service_key"};

Result<ReceiverType> parse_receiver_type(std::string_view text) {
  const auto found = std::ranges::find(kReceiverTypes, text, &std::pair<std::string_view, ReceiverType>::first);
  if (found != kReceiverTypes.end()) return found->second;
  return fail(errors::UnknownReceiverType{.type = text});
}

// A duration as Prometheus and Alertmanager read it: whole numbers with units, from the largest, such as "1h30m".
std::optional<std::chrono::milliseconds> parse_prometheus_duration(std::string_view text) {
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
std::optional<std::chrono::milliseconds> read_prometheus_duration(YamlFieldReader& fields, std::string_view name,
                                                                  std::string& out) {
  if (!fields.has(name)) return {};
  fields.read(name, out);
  const auto duration = parse_prometheus_duration(out);
  if (!duration) fields.add_error(name, errors::TopologyNotDuration{});
  return duration;
}

// rate() and increase() need two samples in their range. With fewer, an alert never fires and a panel is empty.
void check_ranges(YamlFieldReader& fields, std::string_view name, std::string_view query,
                  const MonitoringSpec& monitoring) {
  const auto interval = parse_prometheus_duration(monitoring.scrape_interval);
  for (std::size_t pos = query.find('['); interval && pos != std::string_view::npos; pos = query.find('[', pos + 1)) {
    const std::string_view text = trim(query.substr(pos + 1, query.find(']', pos) - pos - 1));
    if (const auto range = parse_prometheus_duration(text); range && range->count() > 0 && *range < 2 * *interval) {
      return fields.add_error(
          name, errors::TopologyRangeTooShort{
                    .range = text, .interval = monitoring.scrape_interval, .least = format_duration(2 * *interval)});
    }
  }
}

void read_metrics(YamlFieldReader& fields, MonitoringSpec& monitoring) {
  // The product's rules have ranges from 5 minutes, which need four samples to survive a failed scrape.
  if (const auto interval = read_prometheus_duration(fields, "scrape_interval", monitoring.scrape_interval);
      interval && (*interval < std::chrono::seconds(1) || *interval > std::chrono::minutes(1))) {
    fields.add_error("scrape_interval", errors::TopologyScrapeInterval{});
  }
  read_prometheus_duration(fields, "retention_period", monitoring.retention);
  fields.read_list("targets", [&](YamlFieldReader& item) {
    auto& target = monitoring.targets.emplace_back();
    item.require("job", "shop");
    item.require("targets", "[\"10.0.0.71:9000\"]");
    item.read("job", target.job);
    item.read("path", target.path);
    item.read("targets", target.targets);
    item.read("labels", target.labels);
  });
}

void read_receiver(YamlFieldReader& item, MonitoringSpec& monitoring) {
  auto& receiver = monitoring.receivers.emplace_back();
  item.require("name", "operators");
  item.require("type", "email");
  item.read("name", receiver.name);
  item.read_with_parser<ReceiverType>("type", receiver.type, parse_receiver_type);
  item.read("config", receiver.config);
  for (const std::string_view secret : kReceiverSecretKeys) {
    if (receiver.config.contains(std::string(secret)))
      item.add_error("config", errors::TopologyReceiverSecret{.key = secret});
  }
  const bool unique = std::ranges::count(monitoring.receivers, receiver.name, &MonitoringSpec::Receiver::name) == 1;
  if (!unique) item.add_error("name", errors::TopologyReceiverTwice{.name = receiver.name});
}

void read_route(YamlFieldReader& item, const MonitoringSpec& monitoring, MonitoringSpec::Route& route) {
  item.require("receiver", "operators");
  item.read("receiver", route.receiver);
  if (std::ranges::find(monitoring.receivers, route.receiver, &MonitoringSpec::Receiver::name) ==
      monitoring.receivers.end()) {
    item.add_error("receiver", errors::TopologyNoReceiver{.name = route.receiver});
  }
  item.read("group_by", route.group_by);
  item.read("matchers", route.matchers);
  read_prometheus_duration(item, "group_wait", route.group_wait);
  read_prometheus_duration(item, "group_interval", route.group_interval);
  read_prometheus_duration(item, "repeat_interval", route.repeat_interval);
  item.read("continue", route.continue_matching);
  item.read_list("routes", [&](YamlFieldReader& child) { read_route(child, monitoring, route.routes.emplace_back()); });
}

void read_alerts(YamlFieldReader& fields, MonitoringSpec& monitoring) {
  fields.read_list("rules", [&](YamlFieldReader& item) {
    auto& rule = monitoring.rules.emplace_back();
    item.require("name", "ShopSlow");
    item.require("expr", "up == 0");
    item.read("name", rule.name);
    item.read("expr", rule.expr);
    check_ranges(item, "expr", rule.expr, monitoring);
    read_prometheus_duration(item, "duration", rule.duration);
    item.read("labels", rule.labels);
    item.read("annotations", rule.annotations);
  });
  fields.read_list("receivers", [&](YamlFieldReader& item) { read_receiver(item, monitoring); });
  fields.read_list("routes",
                   [&](YamlFieldReader& item) { read_route(item, monitoring, monitoring.routes.emplace_back()); });
}

void read_dashboards(YamlFieldReader& fields, MonitoringSpec& monitoring) {
  monitoring::Dashboard defaults;
  fields.read_with_parser<std::chrono::milliseconds>("refresh_interval", defaults.refresh_interval,
                                                     monitoring::parse_refresh_interval);
  fields.read_list("templates", [&](YamlFieldReader& item) {
    monitoring::Dashboard& dashboard = monitoring.dashboards.emplace_back(defaults);
    monitoring::read_dashboard(item, dashboard);
    for (const monitoring::Panel& panel : dashboard.panels)
      for (const monitoring::PanelQuery& query : panel.queries)
        check_ranges(item, "panels", query.expression, monitoring);
  });
}

}  // namespace

void read_monitoring_section(YamlFieldReader& fields, MonitoringSpec& monitoring) {
  fields.read_section("metrics", [&](YamlFieldReader& item) { read_metrics(item, monitoring); });
  fields.read_section("alerts", [&](YamlFieldReader& item) { read_alerts(item, monitoring); });
  fields.read_section("dashboards", [&](YamlFieldReader& item) { read_dashboards(item, monitoring); });
}

}  // namespace cc::deploy
