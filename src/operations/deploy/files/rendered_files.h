// The files of an installation for each host: pure functions of the topology and its secrets, with one source file for
// each component. They do not connect to a host.
#pragma once

#include <string>
#include <vector>

#include "operations/deploy/files/secrets.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

struct RenderedFile {
  std::string path;  // path on the host
  std::string content;
  unsigned mode = 0644;
  std::string owner = "root";  // user and group
  bool is_secret = false;      // masked in plans
  // Whether the program itself (Sentinel) or the operator (alert receivers) changes the file later. It is created if it
  // is missing, and never compared or overwritten.
  bool create_only = false;
  // A command that checks the file on the host before it is installed; "{}" is replaced by its path. Empty: no check.
  std::string validate_command;
};
// In the order in which they are written: files that a validator reads come before the file that it checks.
using RenderedFiles = std::vector<RenderedFile>;

// HAProxy, keepalived.
RenderedFiles render_load_balancer_files(const Topology& topology, const Secrets& secrets, const Host& host);
RenderedFiles render_node_files(const Topology& topology, const Secrets& secrets, const Host& host);
RenderedFiles render_database_files(const Topology& topology, const Secrets& secrets, const Host& host);
// Redis, Sentinel.
RenderedFiles render_cache_files(const Topology& topology, const Secrets& secrets, const Host& host);
// Prometheus, ….
RenderedFiles render_monitoring_files(const Topology& topology, const Secrets& secrets, const Host& host);

// Returns all files of the host. Takes the whole topology, whereas the functions above expect its effective_topology().
RenderedFiles render_host_files(const Topology& topology, const Secrets& secrets, const Host& host);

}  // namespace cc::deploy
