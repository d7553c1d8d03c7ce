// Checks hosts: their hardware and software against the requirements of the topology.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "operations/deploy/hosts/host_facts.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

enum class Verdict { pass, warn, fail, not_tested };
std::string_view to_string(Verdict verdict) noexcept;

struct CheckResult {
  std::string host;
  MessageArg check_name = "";  // "memory", "port 8848", …
  Verdict verdict = Verdict::pass;
  MessageArg message = "";  // what was found, what is required, what to do
};

// Checks one host. Values that could not be collected are reported as not tested.
std::vector<CheckResult> check_host_requirements(const Topology& topology, const Host& host, const HostFacts& facts);

// Returns a root script that fixes the problems that are safe to fix, or "" if there are none. It writes kernel
// settings to a separate file, and has systemd synchronize the clock if no other service does.
std::string make_repair_script(const Topology& topology, const Host& host, const HostFacts& facts);

}  // namespace cc::deploy
