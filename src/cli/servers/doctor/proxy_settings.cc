#include "cli/servers/doctor/proxy_settings.h"

#include <algorithm>
#include <array>

namespace cc::cli::doctor {
namespace {

struct Fix {
  ProxyType proxy;
  ProxyRequirement requirement;
  std::string_view setting;
};

constexpr auto kFixes = std::to_array<Fix>({
    {ProxyType::nginx, ProxyRequirement::forward_client_ip, "proxy_set_header X-Forwarded-For $remote_addr;"},
    {ProxyType::nginx, ProxyRequirement::no_forwarded_header, R"(proxy_set_header Forwarded "";)"},
    {ProxyType::nginx, ProxyRequirement::preserve_host, "proxy_set_header Host $http_host;"},
    {ProxyType::nginx, ProxyRequirement::forward_scheme, "proxy_set_header X-Forwarded-Proto $scheme;"},
    {ProxyType::nginx, ProxyRequirement::preserve_path, "proxy_pass http://nodes;"},
    {ProxyType::nginx, ProxyRequirement::large_body, "client_max_body_size <MiB>m;"},
    {ProxyType::nginx, ProxyRequirement::unbuffered_stream, "proxy_buffering off;"},
    {ProxyType::nginx, ProxyRequirement::long_timeout, "proxy_read_timeout <seconds>s;"},
    {ProxyType::nginx, ProxyRequirement::grpc_as_tcp,
     "stream { server { listen <port>; proxy_pass grpc; proxy_protocol on; } }"},

    {ProxyType::traefik, ProxyRequirement::no_forwarded_header, R"(headers: {customRequestHeaders: {Forwarded: ""}})"},
    {ProxyType::traefik, ProxyRequirement::preserve_host, "passHostHeader: true"},
    {ProxyType::traefik, ProxyRequirement::preserve_path, "http: {sanitizePath: false}"},
    {ProxyType::traefik, ProxyRequirement::large_body, "buffering: {maxRequestBodyBytes: <bytes>}"},
    {ProxyType::traefik, ProxyRequirement::long_timeout, "forwardingTimeouts: {responseHeaderTimeout: <seconds>s}"},
    {ProxyType::traefik, ProxyRequirement::health_check, "healthCheck: {path: /readyz, interval: 1s, timeout: 900ms}"},
    {ProxyType::traefik, ProxyRequirement::grpc_as_tcp,
     R"yaml(tcp: {routers: {nacos: {rule: "HostSNI(`*`)", entryPoints: [grpc], service: grpc}}})yaml"},

    {ProxyType::caddy, ProxyRequirement::no_forwarded_header, "header_up -Forwarded"},
    {ProxyType::caddy, ProxyRequirement::preserve_host, "header_up Host {hostport}"},
    {ProxyType::caddy, ProxyRequirement::large_body, "request_body { max_size <MiB>MiB }"},
    {ProxyType::caddy, ProxyRequirement::unbuffered_stream, "flush_interval -1"},
    {ProxyType::caddy, ProxyRequirement::long_timeout, "transport http { response_header_timeout <seconds>s }"},
    {ProxyType::caddy, ProxyRequirement::health_check, "health_uri /readyz"},

    {ProxyType::haproxy, ProxyRequirement::forward_client_ip, "option forwardfor"},
    {ProxyType::haproxy, ProxyRequirement::no_forwarded_header, "http-request del-header Forwarded"},
    {ProxyType::haproxy, ProxyRequirement::forward_scheme,
     "http-request set-header X-Forwarded-Proto https if { ssl_fc }"},
    {ProxyType::haproxy, ProxyRequirement::long_timeout, "timeout server <seconds>s"},
    {ProxyType::haproxy, ProxyRequirement::health_check, "option httpchk GET /readyz"},
    {ProxyType::haproxy, ProxyRequirement::grpc_as_tcp, "mode tcp"},

    {ProxyType::envoy, ProxyRequirement::forward_client_ip, "use_remote_address: true"},
    {ProxyType::envoy, ProxyRequirement::no_forwarded_header, "request_headers_to_remove: [forwarded]"},
    {ProxyType::envoy, ProxyRequirement::preserve_path, "normalize_path: false, merge_slashes: false"},
    {ProxyType::envoy, ProxyRequirement::long_timeout, "timeout: <seconds>s"},
    {ProxyType::envoy, ProxyRequirement::health_check, "http_health_check: {path: /readyz}"},
    {ProxyType::envoy, ProxyRequirement::grpc_as_tcp, "envoy.filters.network.tcp_proxy"},
});

}  // namespace

std::string_view proxy_name(ProxyType proxy) {
  switch (proxy) {
    case ProxyType::nginx:
      return "nginx";
    case ProxyType::traefik:
      return "Traefik";
    case ProxyType::caddy:
      return "Caddy";
    case ProxyType::haproxy:
      return "HAProxy";
    case ProxyType::envoy:
      return "Envoy";
    case ProxyType::none:
    case ProxyType::other:
      break;
  }
  return {};
}

std::string render_proxy_setting(ProxyType proxy, ProxyRequirement requirement, const ProxySettingValues& values) {
  const auto* const found = std::ranges::find_if(
      kFixes, [&](const Fix& fix) { return fix.proxy == proxy && fix.requirement == requirement; });
  std::string setting(found == kFixes.end() ? std::string_view() : found->setting);
  const auto fill_in = [&](std::string_view name, std::uint64_t number) {
    if (const std::size_t pos = setting.find(name); pos != std::string::npos)
      setting.replace(pos, name.size(), std::to_string(number));
  };
  fill_in("<MiB>", values.max_body_mib);
  fill_in("<bytes>", values.max_body_mib << 20U);
  fill_in("<seconds>", values.timeout_seconds);
  fill_in("<port>", values.grpc_port);
  return setting;
}

}  // namespace cc::cli::doctor
