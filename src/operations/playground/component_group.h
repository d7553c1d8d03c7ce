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
  std::string binary_path;  // the program config-center
  // The user for PostgreSQL, which refuses to run as root; nullopt: the user of the playground.
  std::optional<SystemUser> database_user = {};
  // For all servers of a full playground: a certificate for 127.0.0.1 and localhost.
  deploy::StandaloneCertificate certificate = {};

  Port port(const std::string& name) const { return layout.ports.at(name); }
  Path ca_file() const { return directory / "secrets/tls/ca.pem"; }
  std::string endpoint(const std::string& name) const;                                      // "127.0.0.1:15432"
  std::string join_endpoints(std::string_view name, unsigned count, char separator) const;  // of name1, name2, …
};

struct ComponentFile {
  Path path;
  std::string content;
  bool create_only = false;  // the program rewrites the file itself, so it is only created
  std::optional<SystemUser> owner = {};
};

// Adds host.pem and host.pem.key to the component's directory, readable only by its user.
void add_certificate_files(std::vector<ComponentFile>& files, const PlaygroundSpec& spec, const Path& directory,
                           const std::optional<SystemUser>& owner = {});

struct ComponentGroup {
  Components components;
  std::vector<ComponentFile> files;
};

inline constexpr std::string_view kDatabaseName = "config_center", kDatabaseRole = "config_center";
inline constexpr std::string_view kRedisPrimaryName = "config-center";  // the name of Redis's primary in the Sentinels

ComponentGroup make_load_balancers(const PlaygroundSpec& spec);  // HAProxy
ComponentGroup make_nodes(const PlaygroundSpec& spec);
ComponentGroup make_databases(const PlaygroundSpec& spec);  // PostgreSQL
ComponentGroup make_caches(const PlaygroundSpec& spec);     // Redis, Sentinels
ComponentGroup make_monitoring(
    const PlaygroundSpec& spec);  // Prometheus, Alertmanager; exporters and Grafana if installed

// All components of the layout.
ComponentGroup make_all_components(const PlaygroundSpec& spec);

}  // namespace cc::playground
