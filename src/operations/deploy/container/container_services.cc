#include "operations/deploy/container/container_services.h"

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/files/listen_address.h"

namespace cc::deploy {
namespace {

std::vector<ContainerService> make_services(std::string_view component, const std::vector<std::string>& hosts) {
  std::vector<ContainerService> out;
  out.reserve(hosts.size());
  for (const std::string& host : hosts)
    out.push_back({hosts.size() == 1 ? std::string(component) : fmt::format("{}-{}", component, host), host});
  return out;
}

}  // namespace

ContainerServices list_container_services(const Topology& topology) {
  ContainerServices out;
  if (topology.load_balancer) out.load_balancers = make_services("haproxy", topology.load_balancer->hosts);
  out.nodes = make_services("config-center", topology.app.hosts);
  if (const auto& database = topology.database) out.databases = make_services("postgresql", database_hosts(*database));
  if (const auto& cache = topology.cache) {
    out.caches = make_services("redis", cache_hosts(*cache));
    out.sentinels = make_services("sentinel", cache->sentinels);
  }
  return out;
}

std::vector<std::string> container_secret_names(const Topology& topology) {
  std::vector<std::string> out{"jwt_secret", "encryption_key"};
  if (topology.app.hosts.size() > 1) out.emplace_back("raft_secret");
  if (topology.database) out.emplace_back("database_password");
  if (topology.database && !topology.database->replicas.empty()) out.emplace_back("replication_password");
  if (topology.cache) out.emplace_back("cache_password");
  if (topology.grafana) out.emplace_back("grafana_admin_password");
  if (topology.security.tls.enabled) out.insert(out.end(), {"tls.pem", "tls.pem.key"});
  return out;
}

ContainerNodeSettings container_node_settings(const AppSpec& app, const std::string& host,
                                              const LocalFileContents& local_files) {
  ContainerNodeSettings out;
  if (host.empty()) {
    out.settings = app.settings;
  } else if (const auto it = app.host_settings.find(host); it != app.host_settings.end()) {
    out.settings = it->second;
  }
  const std::string prefix = host.empty() ? "" : host + "-";
  out.files = extract_setting_files(out.settings, local_files, "/run/secrets/" + prefix);
  for (NodeSettingFile& file : out.files)
    file.name.insert(0, prefix);
  return out;
}

std::vector<NodeSettingFile> container_node_files(const AppSpec& app, const LocalFileContents& local_files) {
  std::vector<NodeSettingFile> files = container_node_settings(app, "", local_files).files;
  for (const std::string& host : app.hosts) {
    ContainerNodeSettings host_settings = container_node_settings(app, host, local_files);
    for (NodeSettingFile& file : host_settings.files)
      files.push_back(std::move(file));
  }
  return files;
}

std::string container_subject_alt_names(const Topology& topology) {
  std::string names = "DNS:localhost,IP:127.0.0.1";
  for (const std::string& name : topology.security.tls.names)
    names += fmt::format(",{}:{}", is_ip_address(name) ? "IP" : "DNS", name);
  const ContainerServices services = list_container_services(topology);
  for (const auto& group :
       {services.load_balancers, services.nodes, services.databases, services.caches, services.sentinels})
    for (const ContainerService& service : group)
      names += ",DNS:" + service.name;
  return names;
}

Port HostPortAllocator::allocate(Port preferred, std::string_view protocol) {
  while (!allocated_.emplace(preferred, protocol).second)
    preferred = preferred == 65'535 ? Port{1024} : static_cast<Port>(preferred + 1);
  return preferred;
}

std::string double_quote(std::string_view text, DollarEscaping escaping) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    if (c == '$' && escaping == DollarEscaping::doubled) out += '$';
    if (static_cast<unsigned char>(c) < 0x20) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
    } else {
      out += c;
    }
  }
  return out + '"';
}

std::vector<std::string> healthcheck_command(const ContainerSpec& container) {
  if (std::vector<std::string> args = container.health_check.command; args.size() != 1) {
    args.insert(args.begin(), "CMD");
    return args;
  }
  const std::string& command = container.health_check.command.front();
  // Commands with special characters need a shell.
  if (command.find_first_of("|&;<>()$`\\\"'*?[]#~") != std::string::npos) return {"CMD-SHELL", command};
  std::vector<std::string> out{"CMD"};
  for (const std::string_view word : split(command, ' '))
    if (!word.empty()) out.emplace_back(word);
  return out;
}

}  // namespace cc::deploy
