// The faults of a drill, as plain values: what to break, and which alerts must and may follow.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace cc::drill {

// The parts of an installation, by the label `host` that Prometheus gives them.
struct Parts {
  std::vector<std::string> nodes, load_balancers;
  std::vector<std::string> databases, caches;  // the primary first
  std::vector<std::string> sentinels;
  bool archive = false, edge_copy = false;  // also with servers of the operator, which are not listed above
};

enum class Kind { node, load_balancer, database, cache, sentinel };

using Labels = std::map<std::string, std::string>;

// Matches the alerts with this name that have these labels.
struct AlertPattern {
  std::string name;
  Labels labels = {};
};

struct Fault {
  std::string name;  // "leader", "database/db2"
  Kind kind = Kind::node;
  std::vector<std::string> hosts;
  // Without variables, the parts are stopped. With them, the node is restarted with these settings in its environment.
  std::map<std::string, std::string> variables = {};
  bool as_leader = false;  // the node then becomes the leader, because only the leader does the work that must fail

  std::vector<AlertPattern> required;
  std::vector<AlertPattern> allowed = {};  // true as well, but later than the required ones, or not always
  std::chrono::seconds delay{0};           // the longest time until the fault takes effect

  bool outage = false;  // clients can neither read nor publish
  bool stops_archive = false, stops_edge_copy = false;
};

// All faults that are possible with these parts, in the order of a drill. Their names do not depend on `leader`, which
// is one of the nodes.
std::vector<Fault> faults_of(const Parts& parts, const std::string& leader);

// The faults with these names, in the order of `all`; "database" stands for every "database/HOST". Without names: all
// faults, but outages only if `with_outages`. invalid_argument for an unknown name.
Result<std::vector<Fault>> choose(const std::vector<Fault>& all, const std::vector<std::string>& names,
                                  bool with_outages);

}  // namespace cc::drill
