// Finds the access keys that the token of a workload stands for.
//
// A value of a rule is compared exactly, except for one "*", which stands for any text. One claim of each rule names
// the owner of the workload. Its only pattern is "/*" at the end: "acme*" would also match the repositories of
// "acme-evil".
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/roles.h"
#include "model/workload_rule.h"
#include "server/identity/workload_token.h"

namespace cc::identity {

// invalid_argument for other patterns, and for a rule without a claim that names the owner of the workload: all
// customers of GitHub have the same issuer, choose their audience, and have a branch "main". `owner_claim`: that of the
// issuer, beside the well-known ones; may be empty.
Result<> validate_workload_rule(const WorkloadRule& rule, std::string_view owner_claim = {});

// Immutable, and thread-safe.
class WorkloadRules {
 public:
  // Parses only the rules that `previous` does not have.
  explicit WorkloadRules(std::span<const AccessKey* const> keys, const WorkloadRules* previous = nullptr);

  // The indexes of the keys whose rule matches and that `is_usable`: at least one, the oldest first, delegated keys
  // last. The error is unauthenticated. It names a claim that does not match only if the rule names the owner of this
  // workload, and never the values of a rule.
  Result<std::vector<std::size_t>> find_matching_keys(const Workload& workload,
                                                      const std::function<bool(std::size_t)>& is_usable) const;

 private:
  struct ParsedRule;
  struct Entry {
    std::shared_ptr<const ParsedRule> parsed;
    std::size_t key_index;
  };
  struct OwnerIndexEntry {
    std::size_t hash;
    std::string_view owner;  // issuer, claim and value
    std::size_t entry_index;
  };
  static std::shared_ptr<const ParsedRule> parse_rule(const AccessKey& key);
  std::vector<std::size_t> find_candidates(const Workload& workload) const;

  std::vector<Entry> entries_;                // in order of priority
  std::vector<OwnerIndexEntry> owner_index_;  // sorted by hash
};

}  // namespace cc::identity
