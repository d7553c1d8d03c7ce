// HAProxy's configuration for clients of config-center: the same on hosts, in containers and in a playground.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

struct HaproxyServer {
  std::string name, address;
  Port port = 0;                 // for HTTP
  std::string certificate_name;  // The name that its certificate must have; empty without TLS.
};

// The port of one protocol, besides those for HTTP and HTTPS.
struct HaproxyProtocol {
  std::string_view name;  // Names its sections, such as "nacos".
  bool is_grpc = false;
  std::vector<std::string> bind_lines;  // "bind" and its arguments
  std::vector<Port> node_ports;         // in the order of HaproxyConfig::nodes
};

struct HaproxyConfig {
  std::string https_bind;   // The "bind" line for TLS clients; empty to disable.
  std::string http_bind;    // The address for plain HTTP; empty to disable.
  bool serves_http = true;  // false: plain HTTP gets a redirect, or an error that names https and `https_port`
  Port https_port = 443;
  // Arguments for every server, other than those for health checks and the PROXY protocol.
  std::string default_server_arguments;
  std::vector<HaproxyServer> nodes;
  std::vector<HaproxyProtocol> protocols;
  // Whether the nodes trust this proxy. gRPC then gets the client's address by the PROXY protocol. So does HTTP, unless
  // `is_edge_proxy`: X-Forwarded-For is enough then, and lets clients share connections to the nodes.
  bool is_trusted_by_nodes = true;
  // Whether clients connect directly, without another proxy before it. Then client addresses in request headers are
  // removed, and nodes can trust the header of this proxy even if they only know its address range.
  bool is_edge_proxy = false;
  // Which nodes get the requests while the health check finds none ready.
  enum class Fallback {
    none,
    // A site may have only two observers: the second can begin to stop before the first is found ready again.
    running_nodes,
    // If the nodes share a machine, one busy second fails all their checks at once.
    all_nodes,
  };
  Fallback fallback = Fallback::none;
};

// The section "defaults", and those for clients and nodes. The caller adds "global" and the
// frontends for statistics.
std::string render_haproxy_sections(const HaproxyConfig& config);

// The arguments of "bind" for TLS. `crt_arguments`: "crt FILE", once or several times.
std::string tls_bind_arguments(std::string_view crt_arguments, bool is_grpc);

// Options for the section "global": TLS 1.2 and 1.3 with forward secrecy.
std::string haproxy_tls_options();

}  // namespace cc::deploy
