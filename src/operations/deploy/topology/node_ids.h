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

class NodeIds {
 public:
  // Reads the stored numbers; empty if there is no file. Returns corruption with the name of the file.
  static Result<NodeIds> read(const Path& file);
  Result<> keep(const Path& file) const;

  // Assigns each node its previous number, or one that was never used. The nodes of the first deployment are the
  // initial members; later ones join. Fills NodeService::numbers, joined, founders and left.
  void apply(NodeService& app, const Topology& topology);

 private:
  struct Node {
    std::uint64_t number = 0;
    bool founder = false;
    std::string address;  // latest host:port of the node's Raft
    bool left = false;
  };
  std::map<std::string, Node> nodes_;  // by host
};

}  // namespace cc::deploy
