// What Apollo's admin service lists for its environment. Reading it leaves no trace in Apollo.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include "base/result.h"
#include "client/importers/verification/questions.h"

namespace cc::verification {

// The address of reads that no real client has sent. Apollo lists it like any other.
inline constexpr const char* kAddressOfVerification = "0.0.0.0";

// As the client spells it.
struct ApolloClient {
  std::string application, cluster;
  std::string data_center{}, address{}, label{};
  auto operator<=>(const ApolloClient&) const = default;
};

struct ApolloRelease {
  std::shared_ptr<const boost::json::object> keys{};  // strings, in their order; null: never released
  std::set<ApolloClient> instances{};                 // of the last 25 hours; Apollo does not record labels
};

struct ApolloGrayRule {
  std::string application;
  Strings addresses, labels;  // "*": all
};

// In one cluster.
struct ApolloNamespace {
  std::string application, cluster, name;
  ApolloRelease main{}, gray{};
  std::vector<ApolloGrayRule> rules{};
};

struct ApolloAccessKey {
  std::string id, secret;
  bool enforced = false;  // enabled, and not only to log requests without a signature
};

struct ApolloApplication {
  std::string name;
  Strings clusters{}, private_namespaces{}, public_namespaces{};
  std::vector<ApolloNamespace> namespaces{};
  std::vector<ApolloAccessKey> keys{};
};

struct ApolloCatalog {
  std::vector<ApolloApplication> applications{};
  bool ignores_capitals = false;  // as on MySQL
};

// Of applications that the scope does not select, only the public namespaces.
Result<ApolloCatalog> read_apollo_catalog(const Scope& scope);
bool selects_application(const Scope& scope, const std::string& application);
// "shajq" for "SHAJQ", and "NORTH" for "north".
std::string in_other_capitals(std::string name);

}  // namespace cc::verification
