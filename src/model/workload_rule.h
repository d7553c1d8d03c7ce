// An access key can have a workload rule instead of a secret. The rule says which identity tokens, issued to pods or CI
// jobs, authenticate as that access key.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/object.hpp>

namespace cc {

struct WorkloadRule {
  std::string issuer;  // The issuer's name in the workloads.issuers setting.
  // For every claim listed, a token must match one of the values. See server/identity/workload_rules.h.
  std::map<std::string, std::vector<std::string>> claims;
};

// The serialized result is stored in AccessKey::secret_hash. It cannot be mistaken for a real hash, which is hex.
boost::json::object encode_workload_rule(const WorkloadRule& rule);
inline bool is_encoded_workload_rule(std::string_view secret_hash) {
  return secret_hash.starts_with('{');
}
// Returns nullopt if `secret_hash` is an ordinary hash or a malformed rule.
std::optional<WorkloadRule> decode_workload_rule(std::string_view secret_hash);

// Builds AuditRecord::message as "workload <workload>: <error_message>", omitting whichever part is empty.
std::string format_audit_message(std::string_view error_message, std::string_view workload);

}  // namespace cc
