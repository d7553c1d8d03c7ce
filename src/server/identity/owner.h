// Who pays for a request. All quotas and shares count by owner, never by credential, because access keys cost nothing.
// See docs/decisions/0072-quotas-have-one-owner.md.
#pragma once

#include <compare>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace cc {
struct AccessKey;
}

namespace cc::identity {

// Get it from Caller::owner() or service::Call::owner().
class Owner {
 public:
  Owner() = default;  // the node itself: work that is done for all callers

  static Owner from_user(std::string_view name) { return Owner(std::string(name)); }
  // The creator of a delegated key. Otherwise its first application, or its environment if it is for all applications.
  // An application is another owner in each environment to which a key is limited.
  static Owner from_access_key(const AccessKey& key);
  // For a caller without a login: the network of its address (client_network()).
  static Owner from_ip(std::string_view ip);
  // For a workload whose access keys have these owners. With several, it is none of them: otherwise the creator of a
  // rule could use up the quotas of all workloads that it matches. requires: not empty
  static Owner combine(const std::set<Owner>& owners);

  // "ann", "app/dev/shop", "env/prod" or "net/10.0.0.7"; a name has no '/'. The same on all nodes.
  const std::string& id() const { return id_; }
  auto operator<=>(const Owner&) const = default;

 private:
  explicit Owner(std::string id) : id_(std::move(id)) {}
  std::string id_;
};

}  // namespace cc::identity
