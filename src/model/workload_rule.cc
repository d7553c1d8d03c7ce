#include "model/workload_rule.h"

#include <exception>

#include <boost/json.hpp>

namespace cc {

boost::json::object stored_form(const WorkloadRule& rule) {
  return {{"issuer", rule.issuer}, {"claims", boost::json::value_from(rule.claims)}};
}

std::optional<WorkloadRule> stored_workload_rule(std::string_view secret_hash) {
  if (!is_stored_workload_rule(secret_hash)) return std::nullopt;
  try {
    const boost::json::value stored = boost::json::parse(secret_hash);
    return WorkloadRule{.issuer = std::string(stored.at("issuer").as_string()),
                        .claims = boost::json::value_to<decltype(WorkloadRule::claims)>(stored.at("claims"))};
  } catch (const std::exception&) {
    return std::nullopt;  // the key then accepts nothing
  }
}

std::string audit_message(std::string_view refusal, std::string_view workload) {
  if (workload.empty()) return std::string(refusal);
  return std::string("workload ").append(workload).append(refusal.empty() ? "" : ": ").append(refusal);
}

}  // namespace cc
