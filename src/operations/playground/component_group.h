// The components of a playground and their files: pure functions of its directory and layout, with one source file for
// each kind. They do not write files or start processes.
#pragma once

#include <string>
#include <vector>

#include "operations/deploy/files/secrets.h"
#include "operations/playground/component.h"
#include "operations/playground/layout.h"
#include "operations/playground/programs.h"

namespace cc::playground {

// The input for all components.
struct PlaygroundSpec {
  Path directory;  // absolute path
  Layout layout;
  deploy::Secrets secrets;
  ProgramInventory programs;
  std::string binary_path;  // The config-center executable.
  // The user that runs PostgreSQL, which cannot run as root. Defaults to the user running the playground.
  std::optional<SystemUser> database_user = {};
  // A certificate for 127.0.0.1 and localhost, shared by all servers of a full playground.
  deploy::StandaloneCertificate certificate = {};

  Port port(const std::string& port_name) const { return layout.ports.at(port_name); }
  Path ca_file() const { return directory / "secrets/tls/ca.pem"; }
  std::string endpoint(const std::string& port_name) const;  // "127.0.0.1:15432"
  // Joins the endpoints of the components numbered 1 to `count`, such as "node1" and "node2".
  std::string join_endpoints(std::string_view name_prefix, unsigned count) const;
};

struct ComponentFile {
  Path path;
  std::string content;
  bool create_only = false;  // Never overwritten, because the program rewrites the file itself.
  std::optional<SystemUser> owner = {};
};

// Appends host.pem, host.pem.key and ca.pem in `directory` to `files`. Only the component's user can read them.
void add_certificate_files(std::vector<ComponentFile>& files, const PlaygroundSpec& spec, const Path& directory,
                           const std::optional<SystemUser>& owner = {});

struct ComponentGroup {
  Components components;
  std::vector<ComponentFile> files;
};

inline constexpr std::string_view kDatabaseName = "config_center", kDatabaseRole = "config_center";
inline constexpr std::string_view kRedisPrimaryName = "config-center";  // the name of Redis's primary in the Sentinels

ComponentGroup make_load_balancer_components(const PlaygroundSpec& spec);  // HAProxy
ComponentGroup make_node_components(const PlaygroundSpec& spec);
ComponentGroup make_database_components(const PlaygroundSpec& spec);  // PostgreSQL
ComponentGroup make_cache_components(const PlaygroundSpec& spec);     // Redis, Sentinels
// Prometheus, Alertmanager; exporters and Grafana if installed.
ComponentGroup make_monitoring_components(const PlaygroundSpec& spec);

// All components of the layout.
ComponentGroup make_all_components(const PlaygroundSpec& spec);

}  // namespace cc::playground
