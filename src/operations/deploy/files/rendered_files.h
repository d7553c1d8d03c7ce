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
  bool secret = false;         // masked in plans
  // Whether the program itself (Sentinel) or the operator (alert receivers) changes the file later. It is created if it
  // is missing, and never compared or overwritten.
  bool once = false;
  // A command that checks the file on the host before it is installed; "{}" is replaced by its path. Empty: no check.
  std::string validator;
};
// In the order in which they are written: files that a validator reads come before the file that it checks.
using RenderedFiles = std::vector<RenderedFile>;

RenderedFiles load_balancer_files(const Topology& topology, const Secrets& secrets,
                                  const Host& host);                                          // HAProxy, keepalived
RenderedFiles app_files(const Topology& topology, const Secrets& secrets, const Host& host);  // a node
RenderedFiles database_files(const Topology& topology, const Secrets& secrets, const Host& host);
RenderedFiles cache_files(const Topology& topology, const Secrets& secrets, const Host& host);       // Redis, Sentinel
RenderedFiles monitoring_files(const Topology& topology, const Secrets& secrets, const Host& host);  // Prometheus, …

// All files of the host. The functions above need the topology_for() the host instead.
RenderedFiles files_of(const Topology& topology, const Secrets& secrets, const Host& host);

}  // namespace cc::deploy
