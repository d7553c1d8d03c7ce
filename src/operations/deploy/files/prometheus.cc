#include <algorithm>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include "base/system/host_port.h"
#include "base/text/text.h"
#include "embedded/monitoring_rules.h"
#include "monitoring/runbooks.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/load_balancer.h"
#include "operations/deploy/files/monitoring.h"
#include "operations/deploy/files/monitoring_tls.h"
#include "operations/deploy/files/render_util.h"
#include "operations/deploy/topology/sites.h"
#include "server/backup/cron.h"

namespace cc::deploy {
namespace {

// A scrape job: targets of one kind.
struct ScrapeJob {
  std::string_view name;
  std::vector<std::string> hosts;
  Port port;  // 0: the stats_port of the load balancer on each host
  std::string path{kDefaultMetricsPath};
  Port exporter_port = 0;   // port of the Redis exporter that queries these targets; 0: they export metrics themselves
  bool basic_auth = false;  // whether the target requires the password
};

std::vector<ScrapeJob> list_scrape_jobs(const Topology& topology) {
  std::vector<ScrapeJob> jobs{
      {"config-center", all_node_hosts(topology), topology.app.metrics_port, metrics_path(topology.app)}};
  // HAProxy exports its own metrics.
  ScrapeJob balancers{"haproxy", {}, 0, std::string(kBalancerMetricsPath)};
  for (const Topology& site : split_topology_by_site(topology)) {
    if (const auto& balancer = site.load_balancer)
      balancers.hosts.insert(balancers.hosts.end(), balancer->hosts.begin(), balancer->hosts.end());
  }
  if (!balancers.hosts.empty()) jobs.push_back(std::move(balancers));
  if (const auto& exporters = topology.exporters) {
    std::vector<std::string> host_names(topology.hosts.size());
    std::ranges::transform(topology.hosts, host_names.begin(), &Host::name);
    jobs.push_back({"node", host_names, exporters->node_port});
    if (topology.database) jobs.push_back({"postgres", database_hosts(*topology.database), exporters->postgres_port});
    if (const auto& cache = topology.cache) {
      jobs.push_back({"redis", cache_hosts(*cache), exporters->redis_port});
      if (!cache->sentinels.empty())
        jobs.push_back({"sentinel", cache->sentinels, cache->sentinel_port, "/scrape", exporters->redis_port});
    }
  }
  if (const auto& prometheus = topology.prometheus)
    jobs.push_back({.name = "prometheus", .hosts = {prometheus->host}, .port = prometheus->port, .basic_auth = true});
  if (const auto& alertmanager = topology.alertmanager)
    jobs.push_back(
        {.name = "alertmanager", .hosts = {alertmanager->host}, .port = alertmanager->port, .basic_auth = true});
  if (const auto& grafana = topology.grafana) jobs.push_back({"grafana", {grafana->host}, grafana->port});
  return jobs;
}

std::string targets_path(const ScrapeJob& job) {
  return fmt::format("{}{}.json", kPrometheusTargetsDir, job.name);
}

// Each target has the name of its host as a label, and outside the main site also that of its site.
std::string render_targets(const Topology& topology, const ScrapeJob& job) {
  std::string groups;
  for (const std::string& name : job.hosts) {
    const Site* site = find_site_by_host(topology, name);
    const auto& balancer = site != nullptr ? site->load_balancer : topology.load_balancer;
    const std::string address =
        format_host_and_port(topology.host(name).address, job.port != 0 ? job.port : balancer->stats_port);
    std::string target = address;
    boost::json::object labels{{"host", name}};
    if (site != nullptr) labels["site"] = site->name;
    if (job.exporter_port != 0) {
      const auto exporters = cache_hosts(*topology.cache);
      const std::string& exporter = is_host_listed(name, exporters) ? name : exporters.front();
      target = format_host_and_port(topology.host(exporter).address, job.exporter_port);
      labels["instance"] = address;
      labels["__param_target"] =
          fmt::format("{}://{}", uses_tls(topology, *topology.cache) ? "rediss" : "redis", address);
    }
    const boost::json::object group{{"targets", boost::json::array{target}}, {"labels", labels}};
    groups += (groups.empty() ? "\n  " : ",\n  ") + boost::json::serialize(group);
  }
  return fmt::format("[{}\n]\n", groups);
}

std::string render_alerting_section(const Topology& topology) {
  if (!topology.alertmanager) return "";
  return fmt::format(
      "\n"
      "alerting:\n"
      "  alertmanagers:\n"
      "    - static_configs:\n"
      "        - targets: ['{}']\n"
      "{}",
      format_host_and_port(topology.host(topology.alertmanager->host).address, topology.alertmanager->port),
      render_scrape_tls_config(topology, "      ", true));
}

// --- custom settings of the topology ---

std::string custom_targets_path(const MonitoringSpec::ScrapeTarget& target) {
  return fmt::format("{}own-{}.json", kPrometheusTargetsDir, target.job);
}

std::string render_custom_targets(const MonitoringSpec::ScrapeTarget& target) {
  boost::json::object labels;
  for (const auto& [name, value] : target.labels)
    labels[name] = value;
  boost::json::array targets(target.targets.begin(), target.targets.end());
  return boost::json::serialize(
             boost::json::array{boost::json::object{{"targets", std::move(targets)}, {"labels", std::move(labels)}}}) +
         "\n";
}

// Always written, so that rules are removed when the topology no longer has them.
std::string render_custom_rules(const MonitoringSpec& monitoring) {
  YAML::Node rules(YAML::NodeType::Sequence);
  for (const MonitoringSpec::AlertRule& rule : monitoring.rules) {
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
  YAML::Node root;
  root["groups"].push_back(group);
  return generated_file_header("Generated from monitoring.alerts.rules in topology.yaml.") + YAML::Dump(root) + "\n";
}

std::string render_scrape_job(std::string_view job, std::string_view path, std::string_view targets,
                              std::string_view tls_settings = "") {
  return fmt::format(
      "  - job_name: {}\n"
      "{}{}"
      "    file_sd_configs:\n"
      "      - files: ['{}']\n",
      job, path == kDefaultMetricsPath || path.empty() ? "" : fmt::format("    metrics_path: '{}'\n", path),
      tls_settings, targets);
}

std::string render_prometheus_config(const Topology& topology) {
  std::string text = generated_file_header("To add rules and targets, use monitoring in topology.yaml, or " +
                                           std::string(kPrometheusUserConfigDir) + ".");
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
      topology.monitoring.scrape_interval, topology.name, kPrometheusRulesDir, kPrometheusUserConfigDir,
      render_alerting_section(topology));
  for (const ScrapeJob& job : list_scrape_jobs(topology))
    text += render_scrape_job(job.name, job.path, targets_path(job),
                              render_scrape_tls_config(topology, "    ", job.basic_auth));
  for (const MonitoringSpec::ScrapeTarget& target : topology.monitoring.targets)
    text += render_scrape_job(target.job, target.path, custom_targets_path(target));
  return text + render_scrape_job("custom", "", fmt::format("{}*.targets.json", kPrometheusUserConfigDir));
}

std::string render_custom_readme() {
  return fmt::format(
      "Files in this folder are not changed by config-center deploy.\n\n"
      "  *.rules.yml      your alerting and recording rules; reload Prometheus after a change\n"
      "  *.targets.json   additional targets, in the format of {}; no reload needed\n\n"
      "Receivers of alerts are set in monitoring.alerts of topology.yaml. Without receivers there, edit "
      "/etc/prometheus/alertmanager.yml\n"
      "on the host of Alertmanager.\n",
      kPrometheusTargetsDir);
}

std::string render_prometheus_defaults(const Topology& topology, const Host& host) {
  return generated_file_header("To change settings, use monitoring.metrics in topology.yaml.") +
         fmt::format("ARGS=\"--web.listen-address={} --storage.tsdb.retention.time={} --web.user-assets={}{}\"\n",
                     listen_address(host, topology.prometheus->port), topology.monitoring.retention,
                     kRunbooksPath.substr(0, kRunbooksPath.rfind('/')),
                     prometheus_web_config_flag(topology, kBasicAuthWebConfigPath));
}

// --- the product's rules ---

// The address of the installation for people: by its name if it has one, else through the load balancers.
std::string installation_url(const Topology& topology) {
  const auto& balancer = topology.load_balancer;
  Host front = topology.host(balancer ? balancer->hosts.front() : topology.app.hosts.front());
  if (balancer && !balancer->virtual_address.empty()) front.address = balancer->virtual_ip();
  front.address = public_hostname(topology).value_or(front.address);
  return balancer ? balancer_url(topology, front.address) : node_url(topology, front);
}

// Prometheus serves the directory of --web.user-assets at /user. It is running whenever it sends an alert.
AlertRuleSettings make_rule_settings(const Topology& topology, const Host& host) {
  return {.base_url = installation_url(topology),
          .runbook_mirror_url = monitoring_url(topology, host.name, topology.prometheus->port) + "/user/runbooks.html",
          .backup_interval = max_backup_interval(topology.app)};
}

// The files in monitoring/rules are valid as they are: they have paths for URLs, and the default schedule.
std::string customize_rules(std::string_view rules, const AlertRuleSettings& settings) {
  constexpr std::string_view kRunbook = "runbook_url: ", kDailyBackups = "expr: vector(86400)";
  std::string text;
  for (const std::string_view line : split(trim(rules), '\n')) {
    const std::string_view member = trim(line), indent = line.substr(0, line.size() - member.size());
    if (member.starts_with(kRunbook)) {
      text += fmt::format("{}{}\"{}{}\"\n", indent, kRunbook, settings.base_url, member.substr(kRunbook.size()));
      if (!settings.runbook_mirror_url.empty())
        text += fmt::format("{}runbook_copy_url: \"{}{}\"\n", indent, settings.runbook_mirror_url,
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

std::string metrics_path(const AppSpec& app) {
  const auto it = app.settings.find("monitoring.metrics_path");
  return it == app.settings.end() ? std::string(kDefaultMetricsPath) : it->second;
}

std::optional<std::string> public_hostname(const Topology& topology) {
  for (const std::string& name : topology.security.tls.names)
    if (!name.contains('*')) return name;
  return {};
}

std::chrono::seconds max_backup_interval(const AppSpec& app) {
  // Each node can become the leader, which makes the backups by its own schedule.
  std::chrono::seconds max_interval{0};
  for (const std::string& host : app.hosts) {
    const auto cron = backup::CronSchedule::parse(configured_node_settings(app, host)["backup.schedule.cron"]);
    max_interval =
        std::max(max_interval, cron ? std::chrono::seconds(cron->max_interval()) : AlertRuleSettings().backup_interval);
  }
  return max_interval;
}

std::vector<TextFile> render_alert_rules(const MonitoringSpec& monitoring, const AlertRuleSettings& settings) {
  std::vector<TextFile> files;
  files.reserve(embedded::monitoring_rules.size() + 1);
  for (const auto& [name, content] : embedded::monitoring_rules)
    files.push_back({.name = std::string(name), .content = customize_rules(content, settings)});
  files.push_back({.name = "topology.rules.yml", .content = render_custom_rules(monitoring)});
  return files;
}

RenderedFiles render_prometheus_files(const Topology& topology, const Host& host) {
  if (!topology.runs_prometheus(host.name)) return {};
  RenderedFiles files;
  // Before prometheus.yml, because its validator reads these files.
  for (TextFile& rules : render_alert_rules(topology.monitoring, make_rule_settings(topology, host))) {
    files.push_back({.path = fmt::format("{}{}", kPrometheusRulesDir, rules.name),
                     .content = std::move(rules.content),
                     .validate_command = "promtool check rules {}"});
  }
  for (const MonitoringSpec::ScrapeTarget& target : topology.monitoring.targets)
    files.push_back({.path = custom_targets_path(target), .content = render_custom_targets(target)});
  for (const ScrapeJob& job : list_scrape_jobs(topology))
    files.push_back({.path = targets_path(job), .content = render_targets(topology, job)});
  files.push_back({.path = std::string(kRunbooksPath), .content = monitoring::render_runbooks_page()});
  files.push_back({.path = fmt::format("{}README", kPrometheusUserConfigDir),
                   .content = render_custom_readme(),
                   .create_only = true});
  files.push_back({.path = "/etc/prometheus/prometheus.yml",
                   .content = render_prometheus_config(topology),
                   .validate_command = "promtool check config {}"});
  files.push_back({.path = "/etc/default/prometheus", .content = render_prometheus_defaults(topology, host)});
  files.push_back(render_network_online_drop_in("prometheus"));
  return files;
}

}  // namespace cc::deploy
