// The data of topology.yaml: the hosts of an installation, their components and settings. A setting that is missing in
// the file has its default here.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "monitoring/dashboard.h"
#include "operations/deploy/topology/version_range.h"

namespace cc::deploy {

using Port = std::uint16_t;

// SSH settings for a host. Empty values come from the operator's own ssh configuration.
struct SshOptions {
  std::string user;
  Port port = 0;
  std::string key_file;
  std::string jump_host;  // user@host:port, or the name of a host of the topology
};

struct Host {
  std::string name;
  std::string address;  // The address at which other hosts reach it.
  bool local = false;   // this machine, used without SSH
  SshOptions ssh;
};

// --- components ---

// HAProxy on each host. keepalived moves the virtual address between them.
struct LoadBalancerSpec {
  std::vector<std::string> hosts;                     // the first one gets the virtual address initially
  Port tls_port = 443, port = 80, stats_port = 8404;  // `port` is for plain HTTP; see TlsSpec.
  std::string virtual_address;                        // Optional, such as "10.0.0.10/24".
  std::string interface;                              // interface of the virtual address
  // Frontends for the nodes' protocols.apollo_port and protocols.spring_port. Zero means the same port as the nodes.
  Port apollo_port = 0, spring_port = 0;
  std::uint64_t router_id = 51;  // VRRP router ID, 1 … 255: unique in the network

  // The virtual address without the length of its prefix.
  std::string virtual_ip() const { return virtual_address.substr(0, virtual_address.find('/')); }
};

// The CA certificates that Debian trusts: the default for an external PostgreSQL.
inline constexpr std::string_view kSystemCaFile = "/etc/ssl/certs/ca-certificates.crt";

// The nodes of config-center that vote.
struct AppSpec {
  std::vector<std::string> hosts;
  Port port = 8848, raft_port = 7848, metrics_port = 8849;
  std::string data_dir = "/var/lib/config-center";
  // Settings of the nodes ("server.timeout"): for all nodes, and for single hosts, which have priority.
  std::map<std::string, std::string> settings;
  std::map<std::string, std::map<std::string, std::string>> host_settings;

  // Filled in by NodeIdRegistry rather than from topology.yaml. If they are empty, nodes are numbered in host order.
  std::map<std::string, std::uint64_t> node_ids;
  std::vector<std::string> joined_hosts;                 // hosts that joined an existing cluster
  std::map<std::uint64_t, std::string> initial_members;  // host:port of the initial members, including removed ones
  std::map<std::string, std::uint64_t> removed_nodes;    // IDs of removed nodes, by host

  std::string site;  // only in a site_topology(), whose nodes are observers
};

// PostgreSQL, which stores the archive.
struct DatabaseSpec {
  std::string primary;
  std::vector<std::string> replicas;
  Port port = 5432;
  std::string database = "config_center", username = "config_center";
  std::map<std::string, std::string> settings;  // additional settings for postgresql.conf
};

// Redis, which stores the edge copy.
struct CacheSpec {
  std::string primary;
  std::vector<std::string> replicas;
  std::vector<std::string> sentinels;  // hosts: none, or an odd number of at least 3
  Port port = 6379, sentinel_port = 26379;
  std::string primary_name = "config-center";  // name of the primary in Sentinel
  std::string max_memory = "512mb";
  bool tls = true;  // false: plain TCP, for clients of the edge copy without TLS
};

struct PrometheusSpec {
  std::string host;
  Port port = 9090;
};

struct AlertmanagerSpec {
  std::string host;
  Port port = 9093;
};

// Not part of Debian: installed from a package file or a package repository.
struct GrafanaSpec {
  std::string host;
  Port port = 3000;
  std::string package;  // a local .deb file; empty: the repository is used
  // The Grafana Labs repository or a mirror. Its signing key, at /gpg.key, is trusted only if it has this fingerprint.
  std::string repository = "https://apt.grafana.com";
  std::string key_fingerprint = "B53AE77BADB630A683046005963FA27710458545";
};

// Exporters: each one runs on every host with the component that it monitors.
struct ExportersSpec {
  Port node_port = 9100, postgres_port = 9187, redis_port = 9121;
};

// Observers far from the voters, with load balancers that use only them: see sites.h.
struct Site {
  std::string name;
  std::vector<std::string> observers;     // hosts; ports and data_dir are those of the voters
  std::vector<std::string> environments;  // The environments whose secrets they can decrypt; "*" for all.
  std::optional<LoadBalancerSpec> load_balancer;
  std::map<std::string, std::string> settings;  // Overrides AppSpec::settings for the observers.
  // These replace the corresponding members of TlsSpec.
  std::vector<std::string> tls_names;
  std::string certificate_file, key_file;

  bool is_skipped_in_run = false;  // Set at run time if the current operation must not touch the site.
};

// --- sections ---

// Minimum requirements for hosts. Zero or empty values impose no requirement.
struct HostRequirements {
  struct {
    struct {
      std::uint64_t cores = 0, threads = 0;
      double frequency_ghz = 0;
    } cpu;
    struct {
      double total_gb = 0, swap_gb = 0;
    } memory;
    struct {
      double total_gb = 0;
      std::uint64_t iops = 0;
      double mb_per_second = 0;
    } disk;
    struct {
      double bandwidth_mbps = 0;
      double latency_ms = 0;  // A maximum.
    } network;
  } hardware;

  struct Dependency {
    enum class Type { database, cache, message_queue, monitoring };
    std::string name;
    VersionRange version;
    Type type = Type::database;
  };
  struct {
    struct {
      std::string name, architecture;
      VersionRange version;
    } os;
    struct {
      VersionRange libc, libstdcxx, kernel;
    } runtime;
    std::vector<Dependency> dependencies;
  } software;
};

// Settings of Prometheus, and additional targets, rules, receivers and dashboards.
struct MonitoringSpec {
  std::string scrape_interval = "15s", retention = "15d";  // Prometheus's settings of these names
  // An additional target for Prometheus.
  struct ScrapeTarget {
    std::string job, path;             // "/metrics" when it is empty
    std::vector<std::string> targets;  // host:port
    std::map<std::string, std::string> labels;
  };
  std::vector<ScrapeTarget> targets;

  struct AlertRule {
    std::string name, expr, duration;
    std::map<std::string, std::string> labels, annotations;
  };
  std::vector<AlertRule> rules;

  // The settings of Alertmanager for an integration of this type.
  struct Receiver {
    enum class Type { email, slack, webhook, pagerduty };
    std::string name;
    Type type = Type::email;
    std::map<std::string, std::string> config;
  };
  std::vector<Receiver> receivers;  // empty: the operator edits Alertmanager's file

  // Routes of alerts to receivers. The first match decides, then the first match among its children.
  struct Route {
    std::string receiver;
    std::vector<std::string> group_by, matchers;  // matchers as Alertmanager has them: severity="critical"
    std::string group_wait, group_interval, repeat_interval;
    bool continue_matching = false;  // after a match, the following routes are also tried
    std::vector<Route> routes;
  };
  std::vector<Route> routes;

  std::vector<monitoring::Dashboard> dashboards;
};

// TLS for all connections, with certificates of an authority that is created for the installation (certificates.h).
struct TlsSpec {
  bool enabled = true;
  // How the load balancers' `port`, or the nodes if there are no load balancers, handle plain HTTP:
  // * refuse: respond with an error or a redirect that points to HTTPS.
  // * serve: respond normally, because a proxy in front terminates TLS or some clients do not use HTTPS yet.
  // * unspecified: like refuse, but an installation that previously used plain HTTP must choose explicitly.
  enum class PlainHttp { unspecified, refuse, serve } plain_http = PlainHttp::unspecified;
  std::vector<std::string> names;  // additional host names of the installation for clients
  // Local PEM files: the certificate for clients that request one of its names, instead of the generated one.
  std::string certificate_file, key_file;

  bool serves_plain_http() const { return !enabled || plain_http == PlainHttp::serve; }
};

struct SecuritySpec {
  // A local directory with mode 0700 for generated secrets (passwords, the secrets of the nodes). Relative to the
  // topology's directory.
  std::string secrets_dir = "secrets";
  TlsSpec tls;
  // Whether each node proves its name to the others with a certificate, so that an observer cannot act as a voter.
  bool node_certificates = false;
};

// Settings for the Dockerfile and the compose file.
struct ContainerSpec {
  struct PublishedPort {
    Port container_port = 0, host_port = 0;
    std::string protocol = "tcp";
  };
  struct Volume {
    std::string host_path, container_path;
    bool read_only = false;
  };
  struct HealthCheck {
    // A program and its arguments, or a single command line.
    std::vector<std::string> command{"/app/config-center node health --ready"};
    std::chrono::milliseconds interval{5'000}, timeout{3'000};
    std::uint64_t retries = 3;
  };
  std::string base_image = "debian:bookworm-slim";
  std::vector<PublishedPort> ports{{.container_port = 8848, .host_port = 8848}};
  std::vector<Volume> volumes;
  std::map<std::string, std::string> environment;
  HealthCheck health_check;
};

// --- the whole topology ---

bool is_host_listed(std::string_view host, const std::vector<std::string>& hosts);
std::vector<std::string> database_hosts(const DatabaseSpec& database);  // the primary first
std::vector<std::string> cache_hosts(const CacheSpec& cache);  // the primary first; without the hosts of Sentinels

struct Topology {
  std::string name;  // name of the installation
  std::vector<Host> hosts;

  std::optional<LoadBalancerSpec> load_balancer;
  AppSpec app;
  // Only servers that we deploy. The operator's own servers (section `external`) are settings in `app`.
  std::optional<DatabaseSpec> database;
  std::optional<CacheSpec> cache;
  std::optional<PrometheusSpec> prometheus;
  std::optional<AlertmanagerSpec> alertmanager;
  std::optional<GrafanaSpec> grafana;
  std::optional<ExportersSpec> exporters;
  std::vector<Site> sites;

  // A local directory with .deb files, from which all packages are installed. Empty: the hosts use their own APT
  // sources.
  std::string packages_dir;

  HostRequirements requirements;
  MonitoringSpec monitoring;
  SecuritySpec security;
  ContainerSpec container;

  const Host* find_host(std::string_view host_name) const;
  const Host& host(std::string_view host_name) const;  // The host must exist; see validate_topology().

  // Whether the host runs this component. False if the topology does not have the component.
  bool runs_database(std::string_view on) const { return database && is_host_listed(on, database_hosts(*database)); }
  bool runs_cache(std::string_view on) const { return cache && is_host_listed(on, cache_hosts(*cache)); }
  bool runs_sentinel(std::string_view on) const { return cache && is_host_listed(on, cache->sentinels); }
  bool runs_balancer(std::string_view on) const { return load_balancer && is_host_listed(on, load_balancer->hosts); }
  bool runs_prometheus(std::string_view on) const { return prometheus && prometheus->host == on; }
  bool runs_alertmanager(std::string_view on) const { return alertmanager && alertmanager->host == on; }
  bool runs_grafana(std::string_view on) const { return grafana && grafana->host == on; }
};

// The settings that the topology gives to the node on a host: those for all nodes, overridden by those for the host.
std::map<std::string, std::string> configured_node_settings(const AppSpec& app, std::string_view host);

// Whether the nodes use a PostgreSQL or Redis that the operator runs. We never change, restart or monitor it.
bool has_external_database(const Topology& topology);
bool has_external_cache(const Topology& topology);

// Parses and validates topology.yaml. Fails with invalid_argument, listing each error with `file_name` and its line
// number: invalid YAML, unknown keys (with a suggestion), invalid values, unknown hosts, ports or directories used
// twice, and invalid host counts.
Result<Topology> parse_topology(std::string_view text, std::string_view file_name);

}  // namespace cc::deploy
