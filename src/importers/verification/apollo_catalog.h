// What Apollo's admin service lists for its environment. Reading it leaves no trace in Apollo.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include "base/result.h"
#include "importers/verification/probes.h"

namespace cc::verification {

// The address of reads that no real client has sent. Apollo lists it like any other.
inline constexpr const char* kProbeClientIp = "0.0.0.0";

// As the client spells it.
struct ApolloInstance {
  std::string application, cluster;
  std::string data_center{}, ip{}, label{};
  auto operator<=>(const ApolloInstance&) const = default;
};

struct ApolloRelease {
  std::shared_ptr<const boost::json::object> values{};  // strings, in their order; null: never released
  std::set<ApolloInstance> instances{};                 // of the last 25 hours; Apollo does not record labels
};

struct ApolloGrayRule {
  std::string application;
  StringSet ips, labels;  // "*": all
};

// In one cluster.
struct ApolloNamespace {
  std::string application, cluster, name;
  ApolloRelease main_release{}, gray_release{};
  std::vector<ApolloGrayRule> gray_rules{};
};

struct ApolloAccessKey {
  std::string id, secret;
  bool is_enforced = false;  // enabled, and not only to log requests without a signature
};

struct ApolloApplication {
  std::string name;
  StringSet clusters{}, private_namespaces{}, public_namespaces{};
  std::vector<ApolloNamespace> namespaces{};
  std::vector<ApolloAccessKey> access_keys{};
};

struct ApolloCatalog {
  std::vector<ApolloApplication> applications{};
  bool case_insensitive = false;  // as on MySQL
};

// Of applications that the scope does not select, only the public namespaces.
Result<ApolloCatalog> read_apollo_catalog(const VerificationScope& scope);
bool is_application_in_scope(const VerificationScope& scope, const std::string& application);
// "shajq" for "SHAJQ", and "NORTH" for "north".
std::string swap_case(std::string name);

}  // namespace cc::verification
