// The settings that proxies need, as documented in docs/operators/proxies.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace cc::cli::doctor {

enum class ProxyType : std::uint8_t { none, other, nginx, traefik, caddy, haproxy, envoy };

// Returns "" for `none` and `other`.
std::string_view proxy_name(ProxyType proxy);

enum class ProxyRequirement : std::uint8_t {
  forward_client_ip,
  no_forwarded_header,
  preserve_host,
  forward_scheme,
  preserve_path,
  large_body,
  unbuffered_stream,
  long_timeout,
  health_check,
  grpc_as_tcp,
};

struct ProxySettingValues {
  std::uint64_t max_body_mib = 0, timeout_seconds = 0, grpc_port = 0;
};

// Returns the setting that meets `requirement`, in the proxy's own syntax, or "" if none is known.
std::string render_proxy_setting(ProxyType proxy, ProxyRequirement requirement, const ProxySettingValues& values);

}  // namespace cc::cli::doctor
