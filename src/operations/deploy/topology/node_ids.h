// Assigns each node a permanent raft.node_id. An ID is never reused for another host, so nodes can be added and removed
// safely. The IDs are stored next to the deployment history.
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
  // Returns an empty registry if the file does not exist. Fails with corruption, naming the file, if it is malformed.
  static Result<NodeIdRegistry> load(const Path& file);
  Result<> save(const Path& file) const;

  // Fails with invalid_argument if the topology turns a voter into an observer or vice versa.
  Result<> check_roles_unchanged(const Topology& topology) const;

  // Gives each node its previous ID, or one that was never used. The voters of the first deployment are the initial
  // members; later voters and all observers join. Fills in `node_ids`, `joined_hosts`, `initial_members` and
  // `removed_nodes` of `app`.
  void assign_ids(AppSpec& app, const Topology& topology);

 private:
  struct Node {
    std::uint64_t id = 0;
    bool is_initial_member = false;
    std::string address;  // latest host:port of the node's Raft
    bool is_removed = false;
    bool is_observer = false;
  };
  std::map<std::string, Node> nodes_by_host_;
};

}  // namespace cc::deploy
