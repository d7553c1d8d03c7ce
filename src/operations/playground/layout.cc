#include "operations/playground/layout.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <random>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "operations/deploy/topology/ports.h"
#include "operations/playground/errors.h"

namespace cc::playground {
namespace {

constexpr Port kMinPort = 15000, kMaxPort = 31999;  // below Linux's range for outgoing connections
constexpr int kMaxPortAttempts = 10'000;

Path layout_path(const Path& directory) {
  return directory / "playground.json";
}

bool is_port_free(Port port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int yes = 1;
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const bool free = ::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  ::close(fd);
  return free;
}

// Nodes and load balancers also listen 1000 above their port, for clients of Nacos.
bool has_nacos_port(std::string_view name) {
  return (name.starts_with("node") || name.starts_with("haproxy")) && !name.contains('.');
}

Result<PortMap> pick_random_ports(const std::vector<std::string>& names) {
  std::random_device random;
  std::uniform_int_distribution<unsigned> distribution(kMinPort, kMaxPort);
  PortMap ports;
  for (int tries = 0; ports.size() < names.size() && tries < kMaxPortAttempts; ++tries) {
    const auto port = static_cast<Port>(distribution(random));
    const bool conflicts = std::ranges::any_of(ports, [&](const auto& entry) {
      const int distance = std::abs(int{entry.second} - int{port});
      return distance == 0 || distance == 1000;
    });
    const std::string& name = names[ports.size()];
    if (!conflicts && is_port_free(port) && (!has_nacos_port(name) || is_port_free(deploy::nacos_grpc_port(port))))
      ports[name] = port;
  }
  if (ports.size() < names.size()) return fail(errors::PlaygroundNoFreePorts{});
  return ports;
}

Layout parse_layout(const boost::json::object& json) {
  Layout layout{.node_count = json.at("nodes").to_number<unsigned>(), .full_stack = json.at("full").as_bool()};
  for (const auto& [name, port] : json.at("ports").as_object())
    layout.ports[std::string(name)] = port.to_number<Port>();
  return layout;
}

}  // namespace

std::string indexed_name(std::string_view name, unsigned number) {
  return fmt::format("{}{}", name, number);
}

std::vector<std::string> port_names(unsigned node_count, bool full_stack) {
  std::vector<std::string> names;
  const auto add = [&](std::string_view name, unsigned count, std::initializer_list<std::string_view> suffixes = {}) {
    for (unsigned number = 1; number <= count; ++number) {
      names.push_back(indexed_name(name, number));
      for (const std::string_view suffix : suffixes)
        names.push_back(fmt::format("{}.{}", indexed_name(name, number), suffix));
    }
  };
  if (full_stack) add("haproxy", kBalancerCount, {"statistics"});
  add("node", node_count, {"raft", "metrics"});
  if (!full_stack) return names;
  add("postgres", kDatabaseCount, {"exporter"});
  add("redis", kCacheCount, {"exporter"});
  add("sentinel", kSentinelCount);
  for (const char* name : {"prometheus", "alertmanager", "grafana", "machine-exporter"})
    names.emplace_back(name);
  return names;
}

Result<PortMap> allocate_ports(const std::vector<std::string>& names, std::optional<Port> base_port) {
  if (!base_port) return pick_random_ports(names);
  if (*base_port + names.size() > 64'536) {
    return fail(errors::PlaygroundPortsTooHigh{.count = names.size(), .first = *base_port});
  }
  PortMap ports;
  for (Port next = *base_port; const std::string& name : names)
    ports[name] = next++;
  TRYV(check_ports_free(ports));
  return ports;
}

Result<> check_ports_free(const PortMap& ports) {
  for (const auto& [name, port] : ports) {
    if (!is_port_free(port)) return fail(errors::PlaygroundPortTaken{.port = port, .component = name});
    // Without load balancers, a node works without this port.
    if (const Port nacos = deploy::nacos_grpc_port(port);
        ports.contains("haproxy1") && has_nacos_port(name) && !is_port_free(nacos))
      return fail(errors::PlaygroundPortTaken{.port = nacos, .component = name});
  }
  return {};
}

Result<std::optional<Layout>> read_layout(const Path& directory) {
  auto text = read_file(layout_path(directory));
  if (!text && text.error().code == Code::not_found) return std::nullopt;
  if (!text) return fail(std::move(text).error());
  try {
    return parse_layout(boost::json::parse(*text).as_object());
  } catch (const std::exception& e) {
    return fail(errors::NotAPlayground{.file = layout_path(directory).string(), .cause = e.what()});
  }
}

Result<> write_layout(const Path& directory, const Layout& layout) {
  boost::json::object ports;
  for (const auto& [name, port] : layout.ports)
    ports[name] = port;
  return write_file(layout_path(directory),
                    boost::json::serialize(boost::json::object{
                        {"nodes", layout.node_count}, {"full", layout.full_stack}, {"ports", std::move(ports)}}) +
                        "\n");
}

}  // namespace cc::playground
