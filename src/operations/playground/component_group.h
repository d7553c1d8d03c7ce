// The components of a playground and their files: pure functions of its folder and layout, with one source file for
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
struct Site {
  Path folder;  // absolute path
  Layout layout;
  deploy::Secrets secrets;
  Programs programs;
  std::string binary;  // the program config-center
  // The user for PostgreSQL, which refuses to run as root; nullopt: the user of the playground.
  std::optional<User> database_user = {};
  // For all servers of a full playground: a certificate for 127.0.0.1 and localhost.
  deploy::OneCertificate certificate = {};

  Port port(const std::string& name) const { return layout.ports.at(name); }
  Path authority() const { return folder / "secrets/tls/ca.pem"; }
  std::string address(const std::string& name) const;                                  // "127.0.0.1:15432"
  std::string addresses(std::string_view name, unsigned count, char separator) const;  // of name1, name2, …
};

struct File {
  Path path;
  std::string content;
  bool once = false;  // the program rewrites the file itself, so it is only created
  std::optional<User> owner = {};
};

// Adds host.pem and host.pem.key to the component's folder, readable only by its user.
void add_certificate(std::vector<File>& files, const Site& site, const Path& folder,
                     const std::optional<User>& owner = {});

struct ComponentGroup {
  Components components;
  std::vector<File> files;
};

inline constexpr std::string_view kDatabase = "config_center", kDatabaseRole = "config_center";
inline constexpr std::string_view kPrimaryName = "config-center";  // the name of Redis's primary in the Sentinels

ComponentGroup load_balancers(const Site& site);  // HAProxy
ComponentGroup nodes(const Site& site);
ComponentGroup databases(const Site& site);   // PostgreSQL
ComponentGroup caches(const Site& site);      // Redis, Sentinels
ComponentGroup monitoring(const Site& site);  // Prometheus, Alertmanager; exporters and Grafana if installed

// All components of the layout.
ComponentGroup all_of(const Site& site);

}  // namespace cc::playground
