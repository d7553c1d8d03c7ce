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

constexpr Port kFirst = 15000, kLast = 31999;  // below Linux's range for outgoing connections
constexpr int kTries = 10'000;

Path file_in(const Path& folder) {
  return folder / "playground.json";
}

bool is_free(Port port) {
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

Result<Ports> free_ports(const std::vector<std::string>& names) {
  std::random_device random;
  std::uniform_int_distribution<unsigned> any(kFirst, kLast);
  Ports ports;
  for (int tries = 0; ports.size() < names.size() && tries < kTries; ++tries) {
    const auto port = static_cast<Port>(any(random));
    const bool ours = std::ranges::any_of(ports, [&](const auto& each) {
      const int distance = std::abs(int{each.second} - int{port});
      return distance == 0 || distance == 1000;
    });
    const std::string& name = names[ports.size()];
    if (!ours && is_free(port) && (!has_nacos_port(name) || is_free(deploy::nacos_port_for(port)))) ports[name] = port;
  }
  if (ports.size() < names.size()) return fail(errors::PlaygroundNoFreePorts{});
  return ports;
}

Layout layout_of(const boost::json::object& json) {
  Layout layout{.nodes = json.at("nodes").to_number<unsigned>(), .full = json.at("full").as_bool()};
  for (const auto& [name, port] : json.at("ports").as_object())
    layout.ports[std::string(name)] = port.to_number<Port>();
  return layout;
}

}  // namespace

std::string numbered(std::string_view name, unsigned number) {
  return fmt::format("{}{}", name, number);
}

std::vector<std::string> port_names(unsigned nodes, bool full) {
  std::vector<std::string> names;
  const auto add = [&](std::string_view name, unsigned count, std::initializer_list<std::string_view> more = {}) {
    for (unsigned number = 1; number <= count; ++number) {
      names.push_back(numbered(name, number));
      for (const std::string_view each : more)
        names.push_back(fmt::format("{}.{}", numbered(name, number), each));
    }
  };
  if (full) add("haproxy", kBalancers, {"statistics"});
  add("node", nodes, {"raft", "metrics"});
  if (!full) return names;
  add("postgres", kDatabases, {"exporter"});
  add("redis", kCaches, {"exporter"});
  add("sentinel", kSentinels);
  for (const char* name : {"prometheus", "alertmanager", "grafana", "machine-exporter"})
    names.emplace_back(name);
  return names;
}

Result<Ports> choose_ports(const std::vector<std::string>& names, std::optional<Port> base) {
  if (!base) return free_ports(names);
  if (*base + names.size() > 64'536) {
    return fail(errors::PlaygroundPortsTooHigh{.count = names.size(), .first = *base});
  }
  Ports ports;
  for (Port next = *base; const std::string& name : names)
    ports[name] = next++;
  TRYV(must_be_free(ports));
  return ports;
}

Result<> must_be_free(const Ports& ports) {
  for (const auto& [name, port] : ports) {
    if (!is_free(port)) return fail(errors::PlaygroundPortTaken{.port = port, .component = name});
    // Without load balancers, a node works without this port.
    if (const Port nacos = deploy::nacos_port_for(port);
        ports.contains("haproxy1") && has_nacos_port(name) && !is_free(nacos))
      return fail(errors::PlaygroundPortTaken{.port = nacos, .component = name});
  }
  return {};
}

Result<std::optional<Layout>> read_layout(const Path& folder) {
  auto text = read_file(file_in(folder));
  if (!text && text.error().code == Code::not_found) return std::nullopt;
  if (!text) return fail(std::move(text).error());
  try {
    return layout_of(boost::json::parse(*text).as_object());
  } catch (const std::exception& e) {
    return fail(errors::NotAPlayground{.file = file_in(folder).string(), .cause = e.what()});
  }
}

Result<> keep_layout(const Path& folder, const Layout& layout) {
  boost::json::object ports;
  for (const auto& [name, port] : layout.ports)
    ports[name] = port;
  return write_file(file_in(folder), boost::json::serialize(boost::json::object{
                                         {"nodes", layout.nodes}, {"full", layout.full}, {"ports", std::move(ports)}}) +
                                         "\n");
}

}  // namespace cc::playground
