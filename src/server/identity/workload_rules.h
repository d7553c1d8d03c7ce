// Matches workload tokens to access keys.
//
// A rule's values are compared exactly, except that a single "*" matches any text. Each rule must have a claim that
// identifies the workload's owner. That claim allows only a trailing "/*", because "acme*" would also match the
// repositories of "acme-evil".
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

// Fails with invalid_argument if a pattern is invalid or no claim identifies the workload's owner. Other claims prove
// nothing: all GitHub customers share an issuer, choose their audience, and have a "main" branch. `owner_claim`
// optionally names an issuer-specific owner claim in addition to the well-known ones.
Result<> validate_workload_rule(const WorkloadIdentityRule& rule, std::string_view owner_claim = {});

// Immutable, and thread-safe.
class WorkloadRules {
 public:
  // Indexes the rules of `keys`, reusing those that `previous` has already parsed. Neither argument needs to outlive
  // this object.
  explicit WorkloadRules(std::span<const AccessKey* const> keys, const WorkloadRules* previous = nullptr);

  // Returns the indexes of the matching keys that pass `is_key_usable`, oldest first and delegated keys last. Fails
  // with unauthenticated if there are none. The error names a mismatched claim only if the rule is for this workload's
  // owner, and never reveals a rule's values.
  Result<std::vector<std::size_t>> find_matching_access_keys(
      const WorkloadIdentity& workload, const std::function<bool(std::size_t)>& is_key_usable) const;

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
  std::vector<std::size_t> find_candidates(const WorkloadIdentity& workload) const;

  std::vector<Entry> entries_;                // in order of priority
  std::vector<OwnerIndexEntry> owner_index_;  // sorted by hash
};

}  // namespace cc::identity
