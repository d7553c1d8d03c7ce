// The rule of an access key without a secret: which tokens of pods and CI jobs are accepted in its place.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/object.hpp>

namespace cc {

struct WorkloadRule {
  std::string issuer;  // its name in the setting workloads.issuers
  // A token needs one of the values in each of these claims: server/identity/workload_rules.h.
  std::map<std::string, std::vector<std::string>> claims;
};

// As text, this is the AccessKey::secret_hash of a key with the rule. No secret has such a hash.
boost::json::object encode_workload_rule(const WorkloadRule& rule);
inline bool is_encoded_workload_rule(std::string_view secret_hash) {
  return secret_hash.starts_with('{');
}
// Nothing for the hash of a secret.
std::optional<WorkloadRule> decode_workload_rule(std::string_view secret_hash);

// AuditRecord::message: the message of a refusal and the workload, either of which may be empty.
std::string format_audit_message(std::string_view error_message, std::string_view workload);

}  // namespace cc
