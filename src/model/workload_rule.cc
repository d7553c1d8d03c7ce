#include "model/workload_rule.h"

#include <exception>

#include <boost/json.hpp>

namespace cc {

boost::json::object encode_workload_rule(const WorkloadRule& rule) {
  return {{"issuer", rule.issuer}, {"claims", boost::json::value_from(rule.claims)}};
}

std::optional<WorkloadRule> decode_workload_rule(std::string_view secret_hash) {
  if (!is_encoded_workload_rule(secret_hash)) return std::nullopt;
  try {
    const boost::json::value stored = boost::json::parse(secret_hash);
    return WorkloadRule{.issuer = std::string(stored.at("issuer").as_string()),
                        .claims = boost::json::value_to<decltype(WorkloadRule::claims)>(stored.at("claims"))};
  } catch (const std::exception&) {
    return std::nullopt;  // the key then accepts nothing
  }
}

std::string format_audit_message(std::string_view error_message, std::string_view workload) {
  if (workload.empty()) return std::string(error_message);
  return std::string("workload ").append(workload).append(error_message.empty() ? "" : ": ").append(error_message);
}

}  // namespace cc
