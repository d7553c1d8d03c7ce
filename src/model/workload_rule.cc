#include "model/workload_rule.h"

#include <exception>

#include <boost/json.hpp>
#include <fmt/format.h>

namespace cc {

boost::json::object encode_workload_rule(const WorkloadIdentityRule& rule) {
  return {{"issuer", rule.issuer}, {"claims", boost::json::value_from(rule.claims)}};
}

std::optional<WorkloadIdentityRule> decode_workload_rule(std::string_view stored_credential) {
  if (!is_encoded_workload_rule(stored_credential)) return std::nullopt;
  try {
    const boost::json::value stored = boost::json::parse(stored_credential);
    return WorkloadIdentityRule{
        .issuer = std::string(stored.at("issuer").as_string()),
        .claims = boost::json::value_to<decltype(WorkloadIdentityRule::claims)>(stored.at("claims"))};
  } catch (const std::exception&) {
    return std::nullopt;  // the key then accepts nothing
  }
}

std::string format_audit_message(std::string_view error_message, std::string_view workload_identity) {
  if (workload_identity.empty()) return std::string(error_message);
  return fmt::format("workload {}{}{}", workload_identity, error_message.empty() ? "" : ": ", error_message);
}

}  // namespace cc
