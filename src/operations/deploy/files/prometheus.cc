#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include "base/system/host_port.h"
#include "base/text/text.h"
#include "embedded/monitoring_rules.h"
#include "net/monitor/runbooks.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/file_text.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/load_balancer.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/files/monitoring_tls.h"
#include "operations/deploy/topology/sites.h"
#include "server/backup/cron.h"

namespace cc::deploy {
namespace {

// A scrape job: targets of one kind.
struct Job {
  std::string_view name;
  std::vector<std::string> hosts;
  Port port;  // 0: the stats_port of the load balancer on each host
  std::string path{kUsualMetricsPath};
  Port asked_by = 0;   // port of the Redis exporter that queries these targets; 0: they export metrics themselves
  bool login = false;  // whether the target requires the password
};

std::vector<Job> jobs_of(const Topology& topology) {
  std::vector<Job> jobs{{"config-center", all_nodes(topology), topology.app.metrics_port, metrics_path(topology.app)}};
  // HAProxy exports its own metrics.
  Job balancers{"haproxy", {}, 0, std::string(kBalancerMetricsPath)};
  for (const Topology& site : topologies_by_site(topology)) {
    if (const auto& balancer = site.load_balancer)
      balancers.hosts.insert(balancers.hosts.end(), balancer->hosts.begin(), balancer->hosts.end());
  }
  if (!balancers.hosts.empty()) jobs.push_back(std::move(balancers));
  if (const auto& exporters = topology.exporters) {
    std::vector<std::string> all(topology.hosts.size());
    std::ranges::transform(topology.hosts, all.begin(), &Host::name);
    jobs.push_back({"node", all, exporters->node_port});
    if (topology.database) jobs.push_back({"postgres", hosts_of(*topology.database), exporters->postgres_port});
    if (const auto& cache = topology.cache) {
      jobs.push_back({"redis", hosts_of(*cache), exporters->redis_port});
      if (!cache->sentinels.empty())
        jobs.push_back({"sentinel", cache->sentinels, cache->sentinel_port, "/scrape", exporters->redis_port});
    }
  }
  if (const auto& prometheus = topology.prometheus)
    jobs.push_back({.name = "prometheus", .hosts = {prometheus->host}, .port = prometheus->port, .login = true});
  if (const auto& alertmanager = topology.alertmanager)
    jobs.push_back({.name = "alertmanager", .hosts = {alertmanager->host}, .port = alertmanager->port, .login = true});
  if (const auto& grafana = topology.grafana) jobs.push_back({"grafana", {grafana->host}, grafana->port});
  return jobs;
}

std::string targets_path(const Job& job) {
  return fmt::format("{}{}.json", kTargetsFolder, job.name);
}

// Each target has the name of its host as a label, and outside the main site also that of its site.
std::string targets_file(const Topology& topology, const Job& job) {
  std::string groups;
  for (const std::string& name : job.hosts) {
    const Site* site = site_of(topology, name);
    const auto& balancer = site != nullptr ? site->load_balancer : topology.load_balancer;
    const std::string address =
        host_and_port(topology.host(name).address, job.port != 0 ? job.port : balancer->stats_port);
    std::string target = address;
    boost::json::object labels{{"host", name}};
    if (site != nullptr) labels["site"] = site->name;
    if (job.asked_by != 0) {
      const auto exporters = hosts_of(*topology.cache);
      const std::string& exporter = is_among(name, exporters) ? name : exporters.front();
      target = host_and_port(topology.host(exporter).address, job.asked_by);
      labels["instance"] = address;
      labels["__param_target"] =
          fmt::format("{}://{}", speaks_tls(topology, *topology.cache) ? "rediss" : "redis", address);
    }
    const boost::json::object group{{"targets", boost::json::array{target}}, {"labels", labels}};
    groups += (groups.empty() ? "\n  " : ",\n  ") + boost::json::serialize(group);
  }
  return fmt::format("[{}\n]\n", groups);
}

std::string alertmanagers(const Topology& topology) {
  if (!topology.alertmanager) return "";
  return fmt::format(
      "\n"
      "alerting:\n"
      "  alertmanagers:\n"
      "    - static_configs:\n"
      "        - targets: ['{}']\n"
      "{}",
      host_and_port(topology.host(topology.alertmanager->host).address, topology.alertmanager->port),
      scrape_tls(topology, "      ", true));
}

// --- custom settings of the topology ---

std::string own_targets_path(const Monitoring::Target& target) {
  return fmt::format("{}own-{}.json", kTargetsFolder, target.job);
}

std::string own_targets_file(const Monitoring::Target& target) {
  boost::json::object labels;
  for (const auto& [name, value] : target.labels)
    labels[name] = value;
  boost::json::array targets(target.targets.begin(), target.targets.end());
  return boost::json::serialize(
             boost::json::array{boost::json::object{{"targets", std::move(targets)}, {"labels", std::move(labels)}}}) +
         "\n";
}

// Always written, so that rules are removed when the topology no longer has them.
std::string own_rules(const Monitoring& monitoring) {
  YAML::Node rules(YAML::NodeType::Sequence);
  for (const Monitoring::Rule& rule : monitoring.rules) {
    YAML::Node node;
    node["alert"] = rule.name;
    node["expr"] = rule.expr;
    if (!rule.duration.empty()) node["for"] = rule.duration;
    for (const auto& [name, value] : rule.labels)
      node["labels"][name] = value;
    for (const auto& [name, value] : rule.annotations)
      node["annotations"][name] = value;
    rules.push_back(node);
  }
  YAML::Node group;
  group["name"] = "topology";
  group["rules"] = rules;
  YAML::Node all;
  all["groups"].push_back(group);
  return header_comment("Generated from monitoring.alerts.rules in topology.yaml.") + YAML::Dump(all) + "\n";
}

std::string scraped(std::string_view job, std::string_view path, std::string_view targets, std::string_view how = "") {
  return fmt::format(
      "  - job_name: {}\n"
      "{}{}"
      "    file_sd_configs:\n"
      "      - files: ['{}']\n",
      job, path == kUsualMetricsPath || path.empty() ? "" : fmt::format("    metrics_path: '{}'\n", path), how,
      targets);
}

std::string prometheus_yml(const Topology& topology) {
  std::string text = header_comment("To add rules and targets, use monitoring in topology.yaml, or " +
                                    std::string(kCustomFolder) + ".");
  text += fmt::format(
      "global:\n"
      "  scrape_interval: {0}\n"
      "  evaluation_interval: {0}\n"
      "  external_labels:\n"
      "    installation: '{1}'\n"
      "\n"
      "rule_files:\n"
      "  - {2}*.rules.yml\n"
      "  - {3}*.rules.yml\n"
      "{4}"
      "\n"
      "# Targets are in files of their own: changes there need no reload.\n"
      "scrape_configs:\n",
      topology.monitoring.scrape_interval, topology.name, kRulesFolder, kCustomFolder, alertmanagers(topology));
  for (const Job& job : jobs_of(topology))
    text += scraped(job.name, job.path, targets_path(job), scrape_tls(topology, "    ", job.login));
  for (const Monitoring::Target& target : topology.monitoring.targets)
    text += scraped(target.job, target.path, own_targets_path(target));
  return text + scraped("custom", "", fmt::format("{}*.targets.json", kCustomFolder));
}

std::string custom_readme() {
  return fmt::format(
      "Files in this folder are not changed by config-center deploy.\n\n"
      "  *.rules.yml      your alerting and recording rules; reload Prometheus after a change\n"
      "  *.targets.json   additional targets, in the format of {}; no reload needed\n\n"
      "Receivers of alerts are set in monitoring.alerts of topology.yaml. Without receivers there, edit "
      "/etc/prometheus/alertmanager.yml\n"
      "on the host of Alertmanager.\n",
      kTargetsFolder);
}

std::string arguments(const Topology& topology, const Host& host) {
  return header_comment("To change settings, use monitoring.metrics in topology.yaml.") +
         fmt::format("ARGS=\"--web.listen-address={} --storage.tsdb.retention.time={} --web.user-assets={}{}\"\n",
                     listen_address(host, topology.prometheus->port), topology.monitoring.retention,
                     kRunbooksFile.substr(0, kRunbooksFile.rfind('/')), web_argument(topology, kWebWithLogin));
}

// --- the product's rules ---

// The address of the installation for people: by its name if it has one, else through the load balancers.
std::string installation_url(const Topology& topology) {
  const auto& balancer = topology.load_balancer;
  Host front = topology.host(balancer ? balancer->hosts.front() : topology.app.hosts.front());
  if (balancer && !balancer->virtual_address.empty()) front.address = balancer->virtual_ip();
  front.address = public_name(topology).value_or(front.address);
  return balancer ? balancer_url(topology, front.address) : node_url(topology, front);
}

// Prometheus serves the folder of --web.user-assets at /user. It is running whenever it sends an alert.
RuleSettings rule_settings(const Topology& topology, const Host& host) {
  return {.url = installation_url(topology),
          .runbook_copy = monitoring_url(topology, host.name, topology.prometheus->port) + "/user/runbooks.html",
          .backup_interval = backup_interval(topology.app)};
}

// The files in monitoring/rules are valid as they are: they have paths for URLs, and the default schedule.
std::string for_installation(std::string_view rules, const RuleSettings& settings) {
  constexpr std::string_view kRunbook = "runbook_url: ", kDailyBackups = "expr: vector(86400)";
  std::string text;
  for (const std::string_view line : split(trim(rules), '\n')) {
    const std::string_view member = trim(line), indent = line.substr(0, line.size() - member.size());
    if (member.starts_with(kRunbook)) {
      text += fmt::format("{}{}\"{}{}\"\n", indent, kRunbook, settings.url, member.substr(kRunbook.size()));
      if (!settings.runbook_copy.empty())
        text += fmt::format("{}runbook_copy_url: \"{}{}\"\n", indent, settings.runbook_copy,
                            member.substr(member.find('#')));
    } else if (member == kDailyBackups) {
      text += fmt::format("{}expr: vector({})\n", indent, settings.backup_interval.count());
    } else {
      text += fmt::format("{}\n", line);
    }
  }
  return text;
}

}  // namespace

std::string metrics_path(const NodeService& app) {
  const auto own = app.settings.find("monitoring.metrics_path");
  return own == app.settings.end() ? std::string(kUsualMetricsPath) : own->second;
}

std::optional<std::string> public_name(const Topology& topology) {
  for (const std::string& name : topology.security.tls.names)
    if (!name.contains('*')) return name;
  return {};
}

std::chrono::seconds backup_interval(const NodeService& app) {
  // Each node can become the leader, which makes the backups by its own schedule.
  std::chrono::seconds longest{0};
  for (const std::string& host : app.hosts) {
    const auto cron = backup::Cron::parse(given_settings(app, host)["backup.schedule.cron"]);
    longest = std::max(longest, cron ? std::chrono::seconds(cron->longest_interval()) : RuleSettings().backup_interval);
  }
  return longest;
}

std::vector<NamedText> rule_texts(const Monitoring& monitoring, const RuleSettings& settings) {
  std::vector<NamedText> all;
  all.reserve(embedded::monitoring_rules.size() + 1);
  for (const auto& [name, content] : embedded::monitoring_rules)
    all.push_back({.name = std::string(name), .text = for_installation(content, settings)});
  all.push_back({.name = "topology.rules.yml", .text = own_rules(monitoring)});
  return all;
}

RenderedFiles prometheus_files(const Topology& topology, const Host& host) {
  if (!topology.prometheus || topology.prometheus->host != host.name) return {};
  RenderedFiles files;
  // Before prometheus.yml, because its validator reads these files.
  for (NamedText& rules : rule_texts(topology.monitoring, rule_settings(topology, host))) {
    files.push_back({.path = fmt::format("{}{}", kRulesFolder, rules.name),
                     .content = std::move(rules.text),
                     .validator = "promtool check rules {}"});
  }
  for (const Monitoring::Target& target : topology.monitoring.targets)
    files.push_back({.path = own_targets_path(target), .content = own_targets_file(target)});
  for (const Job& job : jobs_of(topology))
    files.push_back({.path = targets_path(job), .content = targets_file(topology, job)});
  files.push_back({.path = std::string(kRunbooksFile), .content = monitor::runbooks_page()});
  files.push_back({.path = fmt::format("{}README", kCustomFolder), .content = custom_readme(), .once = true});
  files.push_back({.path = "/etc/prometheus/prometheus.yml",
                   .content = prometheus_yml(topology),
                   .validator = "promtool check config {}"});
  files.push_back({.path = "/etc/default/prometheus", .content = arguments(topology, host)});
  files.push_back(start_with_network("prometheus"));
  return files;
}

}  // namespace cc::deploy
