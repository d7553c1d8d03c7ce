// Finds the access key that the token of a workload stands for.
//
// A value of a rule is compared exactly. One that ends in "/*" matches all values that begin with what is before the
// star. There are no other patterns: "acme*" would also match the repositories of "acme-evil".
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "model/roles.h"
#include "model/workload_rule.h"
#include "server/identity/workload_token.h"

namespace cc::identity {

// invalid_argument for other patterns, and for a rule without a claim that names the owner of the workload: all
// customers of GitHub have the same issuer, choose their audience, and have a branch "main".
Result<> check_workload_rule(const WorkloadRule& rule);

// Immutable, and thread-safe.
class WorkloadRules {
 public:
  explicit WorkloadRules(std::span<const AccessKey> keys);

  // The index of the oldest key whose rule matches and that `is_usable`; delegated keys come last. So a new key cannot
  // take over the workloads of one of its kind. The error is unauthenticated. It names a claim that does not match only
  // if the rule names the owner of this workload, and never the values of a rule.
  Result<std::size_t> find_key(const Workload& workload, const std::function<bool(std::size_t)>& is_usable) const;

 private:
  struct Entry {
    WorkloadRule rule;
    std::size_t key;
  };
  std::vector<std::size_t> entries_of_owner(const Workload& workload) const;

  std::vector<Entry> entries_;                        // in order of priority
  std::multimap<std::string, std::size_t> by_owner_;  // issuer, claim and value → index in entries_
};

}  // namespace cc::identity
