#include <algorithm>

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include "base/text/text.h"
#include "operations/deploy/checks/alert_delivery.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/files/monitoring_tls.h"
#include "operations/deploy/files/render_util.h"

namespace cc::deploy {
namespace {

using Receiver = MonitoringSpec::Receiver;
using Route = MonitoringSpec::Route;

constexpr std::string_view kAlertmanagerConfigPath = "/etc/prometheus/alertmanager.yml";

// A receiver without notifications, and the receiver of the alert that always fires.
constexpr std::string_view kNullReceiver = "nobody", kWatchdogReceiver = "watchdog";

constexpr std::string_view kGrouping =
    "  group_by: [alertname, installation, job]\n"
    "  group_wait: 30s\n"
    "  group_interval: 5m\n"
    "  repeat_interval: 4h\n";

constexpr std::string_view kInhibitRules =
    "inhibit_rules:\n"
    "  # Send one alert for a host that is down, and not one for each of its services.\n"
    "  - source_matchers: ['alertname=\"HostDown\"']\n"
    "    target_matchers: ['alertname!=\"HostDown\"']\n"
    "    equal: [installation, host]\n"
    "  # Send one alert for a site that is cut off, and not one for each of its hosts.\n"
    "  - source_matchers: ['alertname=\"ConfigCenterSiteCutOff\"']\n"
    "    target_matchers: "
    "['alertname=~\"HostDown|ComponentDown|LoadBalancersDown|ConfigCenterNodeDown\"']\n"
    "    equal: [installation, site]\n"
    "  # Send the cause, and not its consequences.\n"
    "  - source_matchers: ['alertname=\"PostgresNoPrimary\"']\n"
    "    target_matchers: ['alertname=~\"ConfigCenterArchive(Down|Behind)\"']\n"
    "    equal: [installation]\n"
    "  - source_matchers: ['alertname=\"ConfigCenterArchiveDown\"']\n"
    "    target_matchers: ['alertname=\"ConfigCenterArchiveBehind\"']\n"
    "    equal: [installation]\n"
    "  - source_matchers: ['alertname=\"RedisNoPrimary\"']\n"
    "    target_matchers: ['alertname=~\"ConfigCenterEdgeCopy(Down|Behind)\"']\n"
    "    equal: [installation]\n"
    "  - source_matchers: ['alertname=\"ConfigCenterEdgeCopyDown\"']\n"
    "    target_matchers: ['alertname=\"ConfigCenterEdgeCopyBehind\"']\n"
    "    equal: [installation]\n"
    "  - source_matchers: ['alertname=\"LoadBalancersDown\"']\n"
    "    target_matchers: ['alertname=\"VirtualAddressNowhere\"']\n"
    "    equal: [installation]\n"
    "  # Do not send a warning while a critical alert with the same name and host is active.\n"
    "  - source_matchers: ['severity=\"critical\"']\n"
    "    target_matchers: ['severity=\"warning\"']\n"
    "    equal: [alertname, installation, host]\n";

// The summary of the first alert in a group, and the number of the others.
constexpr std::string_view kSummaryTemplate =
    "{{ (index .Alerts 0).Annotations.summary }}{{ if gt (len .Alerts) 1 }} (and more: {{ len .Alerts }} in all){{ end "
    "}}";

// Alertmanager cannot include other files, so the operator owns the whole file after it was created.
std::string render_starter_config() {
  return fmt::format(
      "# Receivers of alerts. config-center created this file once and does not change it: edit it here. "
      "Alternatively, set\n"
      "# receivers in monitoring.alerts of topology.yaml, and config-center generates the file.\n"
      "# After a change:  amtool check-config alertmanager.yml && systemctl reload prometheus-alertmanager\n"
      "route:\n"
      "  receiver: operators\n"
      "{grouping}  routes:\n"
      "    # It always fires: an external monitor can report when it no longer arrives.\n"
      "    - matchers: ['alertname=\"Watchdog\"']\n"
      "      receiver: {nobody}\n"
      "    # For config-center deploy monitoring test-alert operators. Add the same two lines for each of your "
      "receivers.\n"
      "    - matchers: ['alertname=\"{test}\"']\n"
      "      receiver: {nobody}\n"
      "      group_by: [alertname, receiver, test]\n"
      "      group_wait: 0s\n"
      "      group_interval: 1m\n"
      "      routes:\n"
      "        - matchers: ['receiver=\"operators\"']\n"
      "          receiver: operators\n\n"
      "{inhibitions}\n"
      "receivers:\n"
      "  - name: {nobody}\n"
      "  # REPLACE THIS: until then, alerts are shown only on Alertmanager's own page. Keep passwords in files that\n"
      "  # only the user prometheus may read.\n"
      "  - name: operators\n"
      "    # webhook_configs:\n"
      "    #   - url: https://alerts.example.org/config-center\n"
      "    # email_configs:\n"
      "    #   - to: operators@example.org\n"
      "    #     from: alertmanager@example.org\n"
      "    #     smarthost: smtp.example.org:587\n"
      "    #     auth_username: alertmanager\n"
      "    #     auth_password_file: /etc/prometheus/smtp_password\n"
      "    #     send_resolved: true\n"
      "    # slack_configs:\n"
      "    #   - api_url_file: /etc/prometheus/slack_url\n"
      "    #     channel: '#operators'\n"
      "    #     send_resolved: true\n"
      "    # pagerduty_configs:\n"
      "    #   - routing_key_file: /etc/prometheus/pagerduty_key\n",
      fmt::arg("grouping", kGrouping), fmt::arg("nobody", kNullReceiver), fmt::arg("test", kTestAlertName),
      fmt::arg("inhibitions", kInhibitRules));
}

// --- rendered from the topology ---

std::string_view receiver_config_key(Receiver::Type type) {
  switch (type) {
    case Receiver::Type::email:
      return "email_configs";
    case Receiver::Type::slack:
      return "slack_configs";
    case Receiver::Type::webhook:
      return "webhook_configs";
    case Receiver::Type::pagerduty:
      return "pagerduty_configs";
  }
  return "";
}

// Sets "a.b" as the member "b" of "a".
void set_nested(YAML::Node settings, std::string_view name, const std::string& value) {
  const std::size_t dot = name.find('.');
  if (dot == std::string_view::npos) {
    settings[std::string(name)] = value;
  } else {
    YAML::Node child = settings[std::string(name.substr(0, dot))];
    set_nested(child, name.substr(dot + 1), value);
  }
}

YAML::Node receiver_to_yaml(const Receiver& receiver) {
  YAML::Node settings;
  settings["send_resolved"] = "true";
  // Alertmanager's own templates show only names and labels, or show them first.
  if (receiver.type == Receiver::Type::slack) {
    settings["title"] =
        "{{ .Status | toUpper }} ({{ .CommonLabels.severity }}): {{ .CommonLabels.alertname }}, {{ "
        ".CommonLabels.installation }}";
    settings["text"] =
        "{{ range .Alerts }}{{ .Annotations.summary }}\n{{ .Annotations.description }}\n"
        "{{ with .Annotations.runbook_url }}Runbook: {{ . }}\n{{ end }}"
        "{{ with .Annotations.runbook_copy_url }}If the nodes are down: {{ . }}\n{{ end }}{{ end }}";
  } else if (receiver.type == Receiver::Type::pagerduty) {
    settings["severity"] = "{{ if eq .CommonLabels.severity \"critical\" }}critical{{ else }}warning{{ end }}";
    settings["description"] = std::string(kSummaryTemplate);
    settings["details"]["runbook"] = "{{ (index .Alerts 0).Annotations.runbook_url }}";
    settings["details"]["runbook_copy"] = "{{ (index .Alerts 0).Annotations.runbook_copy_url }}";
  } else if (receiver.type == Receiver::Type::email) {
    settings["headers"]["Subject"] =
        fmt::format("{{{{ .Status | toUpper }}}} ({{{{ .CommonLabels.severity }}}}): {}", kSummaryTemplate);
  }
  for (const auto& [name, value] : receiver.config)
    set_nested(settings, name, value);
  YAML::Node node;
  node["name"] = receiver.name;
  node[std::string(receiver_config_key(receiver.type))].push_back(settings);
  return node;
}

YAML::Node route_to_yaml(const Route& route) {
  YAML::Node node;
  node["receiver"] = route.receiver;
  for (const std::string& matcher : route.matchers)
    node["matchers"].push_back(matcher);
  for (const std::string& label : route.group_by)
    node["group_by"].push_back(label);
  if (!route.group_wait.empty()) node["group_wait"] = route.group_wait;
  if (!route.group_interval.empty()) node["group_interval"] = route.group_interval;
  if (!route.repeat_interval.empty()) node["repeat_interval"] = route.repeat_interval;
  if (route.continue_matching) node["continue"] = true;
  for (const Route& child : route.routes)
    node["routes"].push_back(route_to_yaml(child));
  return node;
}

// The alert that always fires is repeated often, so that a failure of alerting is noticed soon.
Route watchdog_route(const MonitoringSpec& monitoring) {
  const bool watched =
      std::ranges::find(monitoring.receivers, kWatchdogReceiver, &Receiver::name) != monitoring.receivers.end();
  return {.receiver = std::string(watched ? kWatchdogReceiver : kNullReceiver),
          .matchers = {"alertname=\"Watchdog\""},
          .group_wait = "0s",
          .group_interval = "1m",
          .repeat_interval = "1m"};
}

// A test alert goes to the receiver in its labels, without grouping or repeat delays.
Route test_route(const MonitoringSpec& monitoring) {
  Route route{.receiver = std::string(kNullReceiver),
              .group_by = {"alertname", "receiver", "test"},
              .matchers = {fmt::format("alertname=\"{}\"", kTestAlertName)},
              .group_wait = "0s",
              .group_interval = "1m"};
  route.routes.reserve(monitoring.receivers.size());
  for (const Receiver& receiver : monitoring.receivers)
    route.routes.push_back({.receiver = receiver.name, .matchers = {fmt::format("receiver=\"{}\"", receiver.name)}});
  return route;
}

std::string render_managed_config(const MonitoringSpec& monitoring) {
  YAML::Node child;
  child["routes"].push_back(route_to_yaml(watchdog_route(monitoring)));
  child["routes"].push_back(route_to_yaml(test_route(monitoring)));
  for (const Route& route : monitoring.routes)
    child["routes"].push_back(route_to_yaml(route));
  YAML::Node receivers;
  YAML::Node nobody;
  nobody["name"] = std::string(kNullReceiver);
  receivers["receivers"].push_back(nobody);
  for (const Receiver& receiver : monitoring.receivers)
    receivers["receivers"].push_back(receiver_to_yaml(receiver));
  YAML::Node first;
  first["receiver"] = monitoring.receivers.front().name;
  std::string routes;
  for (const std::string_view line : split(YAML::Dump(child), '\n'))
    routes += fmt::format("  {}\n", line);
  return fmt::format("{}route:\n  {}\n{}{}\n{}\n{}\n",
                     generated_file_header("To add receivers and routes, change monitoring.alerts in topology.yaml."),
                     YAML::Dump(first), kGrouping, routes, kInhibitRules, YAML::Dump(receivers));
}

}  // namespace

std::string render_alertmanager_config(const MonitoringSpec& monitoring) {
  return monitoring.receivers.empty() ? render_starter_config() : render_managed_config(monitoring);
}

RenderedFiles render_alertmanager_files(const Topology& topology, const Host& host) {
  if (!topology.runs_alertmanager(host.name)) return {};
  return {{.path = std::string(kAlertmanagerConfigPath),
           .content = render_alertmanager_config(topology.monitoring),
           .create_only = topology.monitoring.receivers.empty(),
           .validate_command = "amtool check-config {}"},
          {.path = "/etc/default/prometheus-alertmanager",
           .content = generated_file_header("To change settings, use components.alertmanager in topology.yaml.") +
                      // A single instance: it does not look for cluster peers.
                      fmt::format("ARGS=\"--web.listen-address={} --cluster.listen-address={}\"\n",
                                  listen_address(host, topology.alertmanager->port),
                                  prometheus_web_config_flag(topology, kBasicAuthWebConfigPath))},
          render_network_online_drop_in("prometheus-alertmanager")};
}

}  // namespace cc::deploy
