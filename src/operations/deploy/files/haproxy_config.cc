#include "operations/deploy/files/haproxy_config.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/system/host_port.h"
#include "operations/deploy/files/load_balancer.h"

namespace cc::deploy {
namespace {

constexpr std::string_view kHaproxyDefaults = R"(defaults
    log global
    mode http
    option dontlognull
    # Reads by the thousand say nothing, and who changed what is in the audit: only what went wrong is logged.
    option dontlog-normal
    # After a reload, an idle connection still gets a response to its next request, and is closed with it.
    option idle-close-on-response
    # The nodes must notice at once that a waiting client has ended.
    option abortonclose
    timeout connect 2s
    timeout check 2s
    timeout http-request 10s
    timeout http-keep-alive 1m
    timeout client-fin 30s
    # Longer than the longest wait for a change, five minutes. Event streams say something every 15 seconds.
    timeout client 6m
    timeout server 6m

)";

// Plain HTTP exposes tokens and passwords. So only browsers are redirected to https, and other clients get an error.
std::string render_plain_http_frontend(const HaproxyConfig& config) {
  const std::string port = config.https_port == 443 ? "" : fmt::format(":{}", config.https_port);
  return fmt::format(
      R"(# Plain HTTP is not served. Browsers are sent to https; programs get an error, since they would go on sending their
# passwords and tokens in clear.
frontend plain_http
    {bind}
    # As httplog, without queries: some clients send passwords and tokens in them.
    log-format "%ci:%cp [%tr] %ft %b/%s %TR/%Tw/%Tc/%Tr/%Ta %ST %B %CC %CS %tsc %ac/%fc/%bc/%sc/%rc %sq/%bq %hr %hs %HM %HP %HV"
    http-request redirect code 308 location https://%[req.hdr(host),regsub(:[0-9]+$,,)]{port}%[capture.req.uri] if {{ method GET HEAD }} !{{ req.hdr(Authorization) -m found }} {{ req.hdr(Accept) -m sub text/html }}
    http-request return status 400 content-type application/json lf-string '{{"error":{{"code":"invalid_argument","message":"config-center speaks HTTPS here: use https://%[req.hdr(host),regsub(:[0-9]+$,,),json(utf8s)]{port}"}}}}'

)",
      fmt::arg("bind", config.http_bind), fmt::arg("port", port));
}

using Fallback = HaproxyConfig::Fallback;

constexpr std::string_view kLivenessBackend = "running";

std::string render_server_line(const HaproxyServer& node, Port port, std::string_view extra_arguments,
                               std::string_view suffix = "") {
  return fmt::format("    server {}{} {}{}{}\n", node.name, suffix, format_host_and_port(node.address, port),
                     node.certificate_name.empty() ? "" : " verifyhost " + node.certificate_name, extra_arguments);
}

// For HaproxyConfig::fallback. The alert rules know these servers by the end of their names.
std::string render_fallback_line(const HaproxyConfig& config, const HaproxyServer& node, Port port,
                                 std::string_view extra_arguments) {
  if (config.fallback == Fallback::none) return "";
  std::string arguments = fmt::format("{} backup no-check", extra_arguments);
  if (config.fallback == Fallback::running_nodes) arguments += fmt::format(" track {}/{}", kLivenessBackend, node.name);
  return render_server_line(node, port, arguments, ":fallback");
}

// Returns the arguments common to all servers of a backend, each preceded by a space.
std::string server_arguments(const HaproxyConfig& config, bool is_grpc) {
  std::string arguments;
  if (config.is_trusted_by_nodes && (is_grpc || !config.is_edge_proxy)) arguments += " send-proxy-v2";
  if (!config.default_server_arguments.empty()) arguments += " " + config.default_server_arguments;
  return arguments;
}

// These servers track the state of the HTTP servers, so one health check or manual drain covers all protocols.
std::string render_tracking_servers(const HaproxyConfig& config, const HaproxyProtocol& protocol) {
  const std::string arguments = server_arguments(config, protocol.is_grpc);
  std::string lines = arguments.empty() ? "" : fmt::format("    default-server{}\n", arguments);
  for (std::size_t i = 0; i < config.nodes.size(); ++i) {
    const HaproxyServer& node = config.nodes[i];
    const std::string_view alpn = protocol.is_grpc && !node.certificate_name.empty() ? " alpn h2" : "";
    lines += render_server_line(node, protocol.node_ports[i],
                                fmt::format("{} track {}/{}", alpn, kBalancerBackendName, node.name));
    lines += render_fallback_line(config, node, protocol.node_ports[i], alpn);
  }
  return config.fallback != Fallback::none ? lines + "    option allbackups\n" : lines;
}

std::string render_liveness_backend(const HaproxyConfig& config) {
  std::string servers;
  for (const HaproxyServer& node : config.nodes)
    servers += render_server_line(node, node.port, "");
  return fmt::format(
      R"(
# Only checks which nodes run. While none is ready, these get the requests as NAME:fallback, and serve what they have.
backend {}
    option httpchk
    http-check send meth GET uri /livez ver HTTP/1.1 hdr Host config-center
    http-check expect status 200
    default-server check inter 1s fastinter 500ms downinter 500ms fall 2 rise 1{}
{})",
      kLivenessBackend, server_arguments(config, false), servers);
}

std::string render_grpc_section(const HaproxyConfig& config, const HaproxyProtocol& protocol) {
  return fmt::format(
      R"(
# gRPC. A node knows a client by its connection, so connections are forwarded as a whole, and never shared. When one
# ends, its client connects again and gets the changes that it has missed.
listen {name}
    mode tcp
    option tcplog
    no option idle-close-on-response
    {binds}
    # Clients send a message every 5 seconds, and a node asks those that are silent for 20.
    timeout client 1m
    timeout server 1m
    balance leastconn
    # A node that is going to stop refuses new connections, and tells its clients to connect again.
    retries 3
    option redispatch 1
{servers})",
      fmt::arg("name", protocol.name), fmt::arg("binds", fmt::format("{}", fmt::join(protocol.bind_lines, "\n    "))),
      fmt::arg("servers", render_tracking_servers(config, protocol)));
}

constexpr std::string_view kHttpBackend =
    R"(    # Long polls differ in length: the node that has the fewest gets the next.
    balance leastconn
    http-reuse safe
    retries 3
    option redispatch 1
    # Never response-timeout: a long poll that is over would begin anew.
    retry-on conn-failure empty-response
)";

}  // namespace

std::string tls_bind_arguments(std::string_view crt_arguments, bool is_grpc) {
  return fmt::format("ssl {} alpn {}", crt_arguments, is_grpc ? "h2" : "http/1.1");
}

std::string haproxy_tls_options() {
  return "    ssl-default-bind-options ssl-min-ver TLSv1.2\n"
         "    ssl-default-bind-ciphers "
         "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384:"
         "ECDHE-RSA-AES256-GCM-SHA384:ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-RSA-CHACHA20-POLY1305\n"
         "    ssl-default-server-options ssl-min-ver TLSv1.2\n";
}

std::string render_haproxy_sections(const HaproxyConfig& config) {
  const bool rejects_plain_http = !config.http_bind.empty() && !config.serves_http;
  std::string binds;
  if (!config.https_bind.empty()) binds += fmt::format("    {}\n", config.https_bind);
  if (!config.http_bind.empty() && !rejects_plain_http) binds += fmt::format("    {}\n", config.http_bind);
  std::string servers, routes, other_sections;
  for (const HaproxyServer& node : config.nodes)
    servers += render_server_line(node, node.port, "") + render_fallback_line(config, node, node.port, "");
  if (config.fallback != Fallback::none) servers += "    option allbackups\n";
  if (config.fallback == Fallback::running_nodes) other_sections = render_liveness_backend(config);
  for (const HaproxyProtocol& protocol : config.protocols) {
    if (protocol.is_grpc) {
      other_sections += render_grpc_section(config, protocol);
      continue;
    }
    for (const std::string& bind : protocol.bind_lines)
      binds += fmt::format("    {} name {}\n", bind, protocol.name);
    routes += fmt::format("    use_backend {0} if {{ so_name {0} }}\n", protocol.name);
    other_sections +=
        fmt::format("\nbackend {}\n{}{}", protocol.name, kHttpBackend, render_tracking_servers(config, protocol));
  }
  return std::string(kHaproxyDefaults) + (rejects_plain_http ? render_plain_http_frontend(config) : "") +
         fmt::format(
             R"(frontend config_center
{binds}    # As httplog, without queries: some clients send passwords and tokens in them.
    log-format "%ci:%cp [%tr] %ft %b/%s %TR/%Tw/%Tc/%Tr/%Ta %ST %B %CC %CS %tsc %ac/%fc/%bc/%sc/%rc %sq/%bq %hr %hs %HM %HP %HV"
    # X-Forwarded-For says it, and a node refuses a request in which the two differ.
    http-request del-header Forwarded
{first}    option forwardfor
    http-request set-header X-Forwarded-Proto https if {{ ssl_fc }}
    http-request set-header X-Forwarded-Proto http if !{{ ssl_fc }} !{{ req.hdr(X-Forwarded-Proto) -m found }}
    # The id is the same when a client's request goes to another node.
    http-request set-header X-Request-Id %[uuid()] unless {{ req.hdr(X-Request-Id) -m found }}
    # A change is not sent again by us: its client does, under the same id, and knows that it did.
    http-request disable-l7-retry if !{{ method GET HEAD OPTIONS }}
    # An address with more than ten failed logins in ten minutes (for IPv6: its /64) is blocked for a while.
    # The path is compared as a node understands it, however it is written.
    stick-table type ipv6 size 100k expire 10m store http_err_rate(10m)
    acl login path,url_dec -m str /v1/login
    acl login path,url_dec -m str /v1/session
    acl login path,url_dec -m str /nacos/v1/auth/login /nacos/v1/auth/users/login /nacos/v3/auth/user/login
    http-request track-sc0 src,ipmask(32,64) if login METH_POST
    http-request deny deny_status 429 hdr Retry-After 600 if login METH_POST {{ sc_http_err_rate(0) gt 10 }}
{routes}    default_backend {backend}

backend {backend}
{http_backend}    # A node that is going to stop answers 503 for server.drain (2 s) before it does; this notices within 1.5 s. It gets
    # no new requests then, and what it has goes on: so there is no on-marked-down shutdown-sessions, and no
    # disable-on-404, since it never answers 404.
    option httpchk
    http-check send meth GET uri /readyz ver HTTP/1.1 hdr Host config-center
    http-check expect status 200
    default-server check inter 1s fastinter 500ms fall 2 rise 2 slowstart 10s{defaults}
{servers}{other_sections})",
             fmt::arg("first", config.is_edge_proxy ? "    http-request del-header X-Forwarded-For\n" : ""),
             fmt::arg("binds", binds), fmt::arg("backend", kBalancerBackendName), fmt::arg("routes", routes),
             fmt::arg("http_backend", kHttpBackend), fmt::arg("defaults", server_arguments(config, false)),
             fmt::arg("servers", servers), fmt::arg("other_sections", other_sections));
}

}  // namespace cc::deploy
