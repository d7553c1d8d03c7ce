// The permanent number (raft.node_id) of each node. A number is never used for another host, so nodes can be added and
// removed. Stored next to the records of an installation.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// The raft.node_id of the node on that host, a voter or an observer.
std::uint64_t node_id(const Topology& topology, const std::string& host);

class NodeIdRegistry {
 public:
  // Reads the stored numbers; empty if there is no file. Returns corruption with the name of the file.
  static Result<NodeIdRegistry> load(const Path& file);
  Result<> save(const Path& file) const;

  // invalid_argument if the topology makes a voter an observer, or an observer a voter.
  Result<> check_roles_unchanged(const Topology& topology) const;

  // Assigns each node its previous number, or one that was never used. The voters of the first deployment are the
  // initial members; later ones and all observers join. Fills AppSpec::numbers, joined, founders and left.
  void assign_ids(AppSpec& app, const Topology& topology);

 private:
  struct Node {
    std::uint64_t id = 0;
    bool is_initial_member = false;
    std::string address;  // latest host:port of the node's Raft
    bool is_removed = false;
    bool is_observer = false;
  };
  std::map<std::string, Node> nodes_by_host_;  // by host
};

}  // namespace cc::deploy
