#include "operations/deploy/container/container_services.h"

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/files/cache.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/files/listen_address.h"

namespace cc::deploy {
namespace {

std::vector<ContainerService> instances(std::string_view component, const std::vector<std::string>& hosts) {
  std::vector<ContainerService> out;
  out.reserve(hosts.size());
  for (const std::string& host : hosts)
    out.push_back({hosts.size() == 1 ? std::string(component) : fmt::format("{}-{}", component, host), host});
  return out;
}

}  // namespace

Services services_of(const Topology& topology) {
  Services out;
  if (topology.load_balancer) out.load_balancers = instances("haproxy", topology.load_balancer->hosts);
  out.nodes = instances("config-center", topology.app.hosts);
  if (const auto& database = topology.database) out.databases = instances("postgresql", hosts_of(*database));
  if (const auto& cache = topology.cache) {
    out.caches = instances("redis", hosts_of(*cache));
    out.sentinels = instances("sentinel", cache->sentinels);
  }
  return out;
}

std::vector<std::string> secrets_of(const Topology& topology) {
  std::vector<std::string> out{"jwt_secret", "encryption_key"};
  if (topology.app.hosts.size() > 1) out.emplace_back("raft_secret");
  if (topology.database) out.emplace_back("database_password");
  if (topology.database && !topology.database->replicas.empty()) out.emplace_back("replication_password");
  if (topology.cache) out.emplace_back("cache_password");
  if (topology.grafana) out.emplace_back("grafana_admin_password");
  if (topology.security.tls.enabled) out.insert(out.end(), {"tls.pem", "tls.pem.key"});
  return out;
}

ContainerNodeSettings container_node_settings(const NodeService& app, const std::string& host,
                                              const LocalFiles& local) {
  ContainerNodeSettings out;
  if (host.empty()) {
    out.settings = app.settings;
  } else if (const auto own = app.host_settings.find(host); own != app.host_settings.end()) {
    out.settings = own->second;
  }
  const std::string prefix = host.empty() ? "" : host + "-";
  out.files = extract_files(out.settings, local, "/run/secrets/" + prefix);
  for (NodeFile& file : out.files)
    file.name.insert(0, prefix);
  return out;
}

std::vector<NodeFile> container_node_files(const NodeService& app, const LocalFiles& local) {
  std::vector<NodeFile> files = container_node_settings(app, "", local).files;
  for (const std::string& host : app.hosts) {
    ContainerNodeSettings own = container_node_settings(app, host, local);
    for (NodeFile& file : own.files)
      files.push_back(std::move(file));
  }
  return files;
}

std::string names_in_certificate(const Topology& topology) {
  std::string all = "DNS:localhost,IP:127.0.0.1";
  for (const std::string& name : topology.security.tls.names)
    all += fmt::format(",{}:{}", is_ip_address(name) ? "IP" : "DNS", name);
  const Services services = services_of(topology);
  for (const auto& some :
       {services.load_balancers, services.nodes, services.databases, services.caches, services.sentinels})
    for (const ContainerService& each : some)
      all += ",DNS:" + each.name;
  return all;
}

Port HostPorts::take(Port wanted, std::string_view protocol) {
  while (!taken_.emplace(wanted, protocol).second)
    wanted = wanted == 65'535 ? Port{1024} : static_cast<Port>(wanted + 1);
  return wanted;
}

std::string quoted_text(std::string_view text, Dollars dollars) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    if (c == '$' && dollars == Dollars::doubled) out += '$';
    if (static_cast<unsigned char>(c) < 0x20) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
    } else {
      out += c;
    }
  }
  return out + '"';
}

std::vector<std::string> health_test(const Container& container) {
  if (std::vector<std::string> words = container.health_check.command; words.size() != 1) {
    words.insert(words.begin(), "CMD");
    return words;
  }
  const std::string& command = container.health_check.command.front();
  // Commands with special characters need a shell.
  if (command.find_first_of("|&;<>()$`\\\"'*?[]#~") != std::string::npos) return {"CMD-SHELL", command};
  std::vector<std::string> out{"CMD"};
  for (const std::string_view word : split(command, ' '))
    if (!word.empty()) out.emplace_back(word);
  return out;
}

std::string joined(const std::vector<ContainerService>& services, std::string_view separator,
                   std::string_view after_name) {
  std::string out;
  for (const ContainerService& service : services)
    out += fmt::format("{}{}{}", out.empty() ? "" : separator, service.name, after_name);
  return out;
}

}  // namespace cc::deploy
