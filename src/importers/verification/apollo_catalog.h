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

// The client IP of probes that do not mimic a real client. Apollo lists it like any other instance.
inline constexpr const char* kProbeClientIp = "0.0.0.0";

// A client's identity, spelled as the client sends it.
struct ApolloInstance {
  std::string application, cluster;
  std::string data_center{}, ip{}, label{};
  auto operator<=>(const ApolloInstance&) const = default;
};

struct ApolloRelease {
  std::shared_ptr<const boost::json::object> values{};  // Ordered strings; null if never released.
  std::set<ApolloInstance> instances{};                 // Seen in the last 25 hours. Apollo does not record labels.
};

struct ApolloGrayRule {
  std::string application;
  StringSet ips, labels;  // "*" matches all.
};

// A namespace within one cluster.
struct ApolloNamespace {
  std::string application, cluster, name;
  ApolloRelease main_release{}, gray_release{};
  std::vector<ApolloGrayRule> gray_rules{};
};

struct ApolloAccessKey {
  std::string id, secret;
  bool is_enforced = false;  // Enabled, and not merely logging unsigned requests.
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

// For applications outside `scope`, reads only the public namespaces.
Result<ApolloCatalog> read_apollo_catalog(const VerificationScope& scope);
bool is_application_in_scope(const VerificationScope& scope, const std::string& application);
// "shajq" for "SHAJQ", and "NORTH" for "north".
std::string swap_case(std::string name);

}  // namespace cc::verification
