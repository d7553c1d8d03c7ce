#include "operations/deploy/files/load_balancer.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/system/host_port.h"
#include "operations/deploy/files/haproxy_config.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/render_util.h"
#include "operations/deploy/files/rendered_files.h"
#include "operations/deploy/files/tls_files.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/ports.h"

namespace cc::deploy {
namespace {

// Each client that waits for a change keeps a connection open, and HAProxy needs two files for each connection. HAProxy
// computes maxconn from its file limit. With a fixed maxconn above that limit it refuses to start, but its
// configuration check does not report this. In a container the limit may be lower than the one set in systemd.
constexpr unsigned kMaxBalancerConnections = 50'000;
constexpr unsigned kBalancerFileLimit = 2 * kMaxBalancerConnections + 4'000;

constexpr std::string_view kCheckScript = "/usr/libexec/config-center/check_haproxy";
// Debian's node exporter reads additional metrics from this directory.
constexpr std::string_view kTextfileCollectorDir = "/var/lib/prometheus/node-exporter";
constexpr std::string_view kAlivePath = "/alive";
constexpr std::string_view kHostCertificatePath = "/etc/haproxy/config-center/host.pem";
constexpr std::string_view kUserCertificatePath = "/etc/haproxy/config-center/clients.pem";

// Listens on all addresses of the host, because the virtual address may be on another host.
std::string wildcard_bind_address(Port port, const Host& host, const LoadBalancerSpec& balancer) {
  const bool ipv6 = host.address.contains(':') || balancer.virtual_address.contains(':');
  return ipv6 ? fmt::format("[::]:{} v4v6", port) : fmt::format(":{}", port);
}

HaproxyConfig make_haproxy_config(const Topology& topology, const Host& host) {
  const LoadBalancerSpec& balancer = *topology.load_balancer;
  const TlsSpec& tls = topology.security.tls;
  const std::string certificates =
      fmt::format("crt {}{}", kHostCertificatePath,
                  tls.certificate_file.empty() ? "" : fmt::format(" crt {}", kUserCertificatePath));
  const auto bind = [&](Port port, bool with_tls, bool is_grpc) {
    return fmt::format("bind {}{}", wildcard_bind_address(port, host, balancer),
                       with_tls ? " " + tls_bind_arguments(certificates, is_grpc) : "");
  };
  HaproxyConfig config{
      .https_bind = tls.enabled ? bind(balancer.tls_port, true, false) : "",
      .http_bind = bind(balancer.port, false, false),
      .serves_http = tls.serves_plain_http(),
      .https_port = balancer.tls_port,
      .default_server_arguments = tls.enabled ? fmt::format("ssl verify required ca-file {}", kInstalledCaFile) : "",
      .is_trusted_by_nodes = uses_proxy_protocol(topology),
      .fallback = topology.app.site.empty() ? HaproxyConfig::Fallback::none : HaproxyConfig::Fallback::running_nodes};
  // A certificate contains the name of its host besides the address.
  for (const std::string& name : topology.app.hosts) {
    config.nodes.push_back({.name = name,
                            .address = topology.host(name).address,
                            .port = topology.app.port,
                            .certificate_name = tls.enabled ? name : ""});
  }
  for (const FrontendPort& frontend : frontend_ports(topology)) {
    if (config.protocols.empty() || config.protocols.back().name != frontend.backend.name) {
      config.protocols.push_back({.name = frontend.backend.name,
                                  .is_grpc = frontend.backend.is_grpc,
                                  .node_ports = std::vector<Port>(config.nodes.size(), frontend.backend.port)});
    }
    config.protocols.back().bind_lines.push_back(bind(frontend.port, frontend.uses_tls, frontend.backend.is_grpc));
  }
  return config;
}

// Prometheus authenticates with the certificate of its host. Without TLS the metrics need no authentication.
std::string statistics_bind(const Topology& topology, const Host& host) {
  const LoadBalancerSpec& balancer = *topology.load_balancer;
  std::string port = wildcard_bind_address(balancer.stats_port, host, balancer);
  if (!topology.security.tls.enabled) return port;
  return fmt::format("{} ssl crt {} ca-file {} verify optional", port, kHostCertificatePath, kInstalledCaFile);
}

// A frontend for programs on the host: the check of keepalived, and the deployment.
std::string render_loopback_frontend(const Topology& topology) {
  if (!topology.security.tls.enabled) return "";
  return fmt::format(
      R"(
# Plain, for this host alone.
frontend this_host
    bind 127.0.0.1:{port}
    no log
    http-request return status 200 content-type text/plain string "alive" if {{ path {alive} }}
    http-request use-service prometheus-exporter if {{ path {metrics} }}
)",
      fmt::arg("port", topology.load_balancer->stats_port), fmt::arg("alive", kAlivePath),
      fmt::arg("metrics", kBalancerMetricsPath));
}

std::string render_haproxy_cfg(const Topology& topology, const Secrets& secrets, const Host& host) {
  const bool tls = topology.security.tls.enabled;
  return fmt::format(
      R"({header_comment}#
# Take a node out and back by hand, on every load balancer:
#     echo "set server {backend}/{first} state drain" | socat stdio {socket}     (and: state ready)

global
    # No chroot: there is no /dev/log in one.
    log /dev/log local0
    user haproxy
    group haproxy
    stats socket {socket} mode 660 level admin expose-fd listeners
    stats timeout 30s
    # No maxconn: as many as the limit of open files allows, LimitNOFILE of the service.
    # After a reload the old process ends when its long polls are over. Clients of Nacos then connect to the new one.
    # Never close-spread-time: it gives connections that wait for their next request random moments at which they are
    # closed, and with that request a change would be lost, whatever idle-close-on-response says.
    hard-stop-after 6m
{tls_options}
{balancing}
frontend statistics
    bind {stats_bind}
    no log
    http-request return status 200 content-type text/plain string "alive" if {{ path {alive} }}
    http-request use-service prometheus-exporter if {{ path {metrics} }}{certificate}
    stats enable
    stats uri {stats}
    stats refresh 10s
    stats realm {name}
    stats auth {user}:{password}
{own_section})",
      fmt::arg("header_comment",
               generated_file_header("To change settings, use components.load_balancer in topology.yaml. To "
                                     "add frontends, use files in an additional folder\n"
                                     "# for HAProxy: EXTRAOPTS=\"-S /run/haproxy-master.sock -f "
                                     "/etc/haproxy/conf.d\" in /etc/default/haproxy.")),
      fmt::arg("backend", kBalancerBackendName), fmt::arg("first", topology.app.hosts.front()),
      fmt::arg("socket", kBalancerAdminSocketPath), fmt::arg("tls_options", tls ? haproxy_tls_options() : ""),
      fmt::arg("balancing", render_haproxy_sections(make_haproxy_config(topology, host))),
      fmt::arg("certificate", tls ? " { ssl_c_used } { ssl_c_verify 0 }" : ""),
      fmt::arg("stats_bind", statistics_bind(topology, host)), fmt::arg("alive", kAlivePath),
      fmt::arg("metrics", kBalancerMetricsPath), fmt::arg("stats", kBalancerStatsPath), fmt::arg("name", topology.name),
      fmt::arg("user", kBalancerStatsUser), fmt::arg("password", secrets.haproxy_stats_password),
      fmt::arg("own_section", render_loopback_frontend(topology)));
}

std::string render_haproxy_drop_in() {
  return generated_file_header("Own settings: systemctl edit haproxy") + fmt::format(
                                                                             R"([Service]
# Two for each of {} connections, and some.
LimitNOFILE={}
)",
                                                                             kMaxBalancerConnections,
                                                                             kBalancerFileLimit);
}

std::string render_haproxy_check_script(const LoadBalancerSpec& balancer) {
  return "#!/bin/bash\n" + generated_file_header("This file has no settings.") +
         make_host_script("haproxy_check", "check_haproxy",
                          {{"exported", std::string(kTextfileCollectorDir)},
                           {"address", balancer.virtual_ip()},
                           {"port", std::to_string(balancer.stats_port)},
                           {"path", std::string(kAlivePath)}});
}

std::string render_keepalived_conf(const Topology& topology, const Secrets& secrets, const Host& host) {
  const LoadBalancerSpec& balancer = *topology.load_balancer;
  std::string peers;
  unsigned priority = 100;
  for (auto name = balancer.hosts.rbegin(); *name != host.name; ++name)
    priority += 10;
  for (const std::string& name : balancer.hosts)
    if (name != host.name) peers += fmt::format("        {}\n", topology.host(name).address);
  return generated_file_header("To change settings, use components.load_balancer in topology.yaml.") +
         fmt::format(
             R"(
global_defs {{
    router_id {name}
    enable_script_security
    # With any other user keepalived 2.2 passes its own check (keepalived -t) and ends it with a signal.
    script_user root
    # Who has missed that the address moved hears of it again.
    vrrp_garp_master_refresh 60
    # Not to be raised to a real-time priority by itself, and not to warn of it.
    max_auto_priority -1
}}

# Who does not answer any more gives the address up, whatever the priorities are (weight 0). No vrrp_track_process: where
# the kernel tells nothing of processes, as in a container, it holds HAProxy for dead for ever.
vrrp_script haproxy_answers {{
    script "{script}"
    interval 1
    timeout 2
    fall 2
    rise 2
    weight 0
    init_fail
}}

vrrp_instance config_center {{
    # All begin so, and nopreempt: the address moves when it must, and not a second time when the first holder is back.
    # Of those that begin together the one with the highest priority takes it.
    state BACKUP
    nopreempt
    priority {priority}
    interface {interface}
    virtual_router_id {router_id}
    advert_int 1
    # To each other's addresses: many networks carry no multicast. Firewalls must let IP protocol 112 through.
    unicast_src_ip {address}
    unicast_peer {{
{peers}    }}
    authentication {{
        auth_type PASS
        auth_pass {password}
    }}
    virtual_ipaddress {{
        {virtual_address} dev {interface}
    }}
    track_script {{
        haproxy_answers
    }}
}}
)",
             fmt::arg("name", host.name), fmt::arg("script", kCheckScript), fmt::arg("priority", priority),
             fmt::arg("interface", balancer.interface), fmt::arg("router_id", balancer.router_id),
             fmt::arg("address", host.address), fmt::arg("peers", peers), fmt::arg("password", secrets.vrrp_password),
             fmt::arg("virtual_address", balancer.virtual_address));
}

std::string render_keepalived_drop_in() {
  return generated_file_header("Own settings: systemctl edit keepalived") +
         "[Service]\n"
         "# After a crash, this host would keep the address while the other host takes it as well.\n"
         "Restart=always\n"
         "RestartSec=1s\n";
}

}  // namespace

bool uses_proxy_protocol(const Topology& topology) {
  const auto& balancer = topology.load_balancer;
  if (!balancer) return false;
  return topology.app.settings.contains("server.trusted_proxies") ||
         std::ranges::all_of(balancer->hosts,
                             [&](const std::string& host) { return is_ip_address(topology.host(host).address); });
}

std::string balancer_url(const Topology& topology, std::string_view address) {
  const bool tls = topology.security.tls.enabled;
  const Port port = tls ? topology.load_balancer->tls_port : topology.load_balancer->port;
  return fmt::format("{}://{}", tls ? "https" : "http", format_host_and_port(address, port));
}

std::string node_url(const Topology& topology, const Host& host) {
  return fmt::format("{}://{}", topology.security.tls.enabled ? "https" : "http",
                     format_host_and_port(host.address, topology.app.port));
}

RenderedFiles render_load_balancer_files(const Topology& topology, const Secrets& secrets, const Host& host) {
  if (!topology.runs_balancer(host.name)) return {};
  const auto& balancer = topology.load_balancer;
  RenderedFiles files{
      {.path = "/etc/systemd/system/haproxy.service.d/config-center.conf", .content = render_haproxy_drop_in()}};
  if (topology.security.tls.enabled) {
    const auto host_certificate = secrets.certificates.by_host.find(host.name);
    files.push_back(render_combined_pem_file(
        host_certificate == secrets.certificates.by_host.end() ? CertificateAndKey{} : host_certificate->second,
        kHostCertificatePath));
    const auto user_certificate =
        secrets.certificates.user_provided_by_path.find(topology.security.tls.certificate_file);
    if (user_certificate != secrets.certificates.user_provided_by_path.end())
      files.push_back(render_combined_pem_file(user_certificate->second, kUserCertificatePath));
  }
  files.push_back({.path = "/etc/haproxy/haproxy.cfg",
                   .content = render_haproxy_cfg(topology, secrets, host),
                   .mode = 0640,
                   .owner = "haproxy",
                   .is_secret = true,  // contains the password for the statistics
                   .validate_command = "haproxy -c -f {}"});
  if (balancer->virtual_address.empty()) return files;
  files.push_back(
      {.path = "/etc/systemd/system/keepalived.service.d/config-center.conf", .content = render_keepalived_drop_in()});
  // Before keepalived.conf, because keepalived checks whether the script exists.
  files.push_back({.path = std::string(kCheckScript), .content = render_haproxy_check_script(*balancer), .mode = 0755});
  files.push_back({.path = "/etc/keepalived/keepalived.conf",
                   .content = render_keepalived_conf(topology, secrets, host),
                   .mode = 0600,
                   .is_secret = true,
                   .validate_command = "keepalived -t -f {}"});
  return files;
}

}  // namespace cc::deploy
