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

struct WorkloadIdentityRule {
  std::string issuer;  // The issuer's name in the workloads.issuers setting.
  // For every claim listed, a token must match one of the values. See server/identity/workload_rules.h.
  std::map<std::string, std::vector<std::string>> claims;
};

// The serialized result is stored in AccessKey::stored_credential. It cannot be mistaken for a real hash, which is hex.
boost::json::object encode_workload_rule(const WorkloadIdentityRule& rule);
inline bool is_encoded_workload_rule(std::string_view stored_credential) {
  return stored_credential.starts_with('{');
}
// Returns nullopt if `stored_credential` is an ordinary hash or a malformed rule.
std::optional<WorkloadIdentityRule> decode_workload_rule(std::string_view stored_credential);

// Builds AuditRecord::message as "workload <workload>: <error_message>", omitting whichever part is empty.
std::string format_audit_message(std::string_view error_message, std::string_view workload_identity);

}  // namespace cc
