// The ports that the components of a topology use on each host.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// The settings of the nodes that decide their ProtocolPorts.
inline constexpr std::array<std::string_view, 4> kProtocolPortSettings = {
    "protocols.nacos", "protocols.nacos_grpc_port", "protocols.apollo_port", "protocols.spring_port"};

// A port on which the nodes serve the clients of one protocol, besides app.port.
struct ProtocolPort {
  std::string_view name;          // "nacos", "apollo", "spring"
  std::string_view display_name;  // "Nacos"
  bool is_grpc = false;
  Port port = 0;
};
std::vector<ProtocolPort> protocol_ports(const AppSpec& app);

bool serves_nacos(const AppSpec& app);
// The gRPC port that clients of Nacos compute from the HTTP port; 0 if there is no such port.
Port nacos_grpc_port(Port http_port);

// A load balancer port that forwards to a ProtocolPort, in an installation on hosts.
struct FrontendPort {
  ProtocolPort backend;
  Port port = 0;
  bool uses_tls = false;
  std::string yaml_path;  // The setting that determines the port: "load_balancer.tls_port".
};
std::vector<FrontendPort> frontend_ports(const Topology& topology);

struct PortAssignment {
  Port port = 0;
  MessageArg service_name;  // "the node's Raft"
  std::string yaml_path;    // in the topology: "components.app.raft_port"
  bool is_client_facing = false;
};
std::vector<PortAssignment> host_ports(const Topology& topology, std::string_view host);

}  // namespace cc::deploy
