// The services of an installation in containers, and their names in its network.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "operations/deploy/files/rendered_files.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

struct ContainerService {
  std::string name;  // service name: the component, and the host if there are several
  std::string host;  // name in the topology
};

struct ContainerServices {
  std::vector<ContainerService> load_balancers, nodes;
  std::vector<ContainerService> databases, caches;  // the first one is the primary
  std::vector<ContainerService> sentinels;
};

ContainerServices list_container_services(const Topology& topology);

// Files with one secret each, which the services read. The user creates them.
std::vector<std::string> container_secret_names(const Topology& topology);

// The secrets and local files in the settings of the nodes. `deploy container write` puts them into kNodeFilesDir.
inline constexpr std::string_view kNodeFilesDir = "node-files";
struct ContainerNodeSettings {
  NodeSettings settings;               // with the paths of the files in the container
  std::vector<NodeSettingFile> files;  // Each name is also the name of a secret in the compose file.
};
// Returns the topology's settings for `host`, or those for all nodes if `host` is empty.
ContainerNodeSettings container_node_settings(const AppSpec& app, const std::string& host,
                                              const LocalFileContents& local_files = {});
// The files of all nodes.
std::vector<NodeSettingFile> container_node_files(const AppSpec& app, const LocalFileContents& local_files = {});

// The certificate of all services in the container, which is also the trusted CA. Its key is in the same directory,
// with the suffix ".key".
inline constexpr std::string_view kContainerCertificatePath = "/run/secrets/tls.pem";
// The names of the services and those that clients use, in the format of openssl: "DNS:localhost,IP:127.0.0.1".
std::string container_subject_alt_names(const Topology& topology);

// Assigns ports of the host. If a port is taken, the next free one is used.
class HostPortAllocator {
 public:
  Port allocate(Port preferred, std::string_view protocol = "tcp");

 private:
  std::set<std::pair<Port, std::string>> allocated_;
};

// In a compose file, dollar signs must be doubled, because a single one starts a variable.
enum class DollarEscaping { none, doubled };
// Quotes `text` for JSON, YAML or a Dockerfile.
std::string double_quote(std::string_view text, DollarEscaping escaping = DollarEscaping::doubled);

// The health check as a list that begins with "CMD" or "CMD-SHELL".
std::vector<std::string> healthcheck_command(const ContainerSpec& container);

}  // namespace cc::deploy
