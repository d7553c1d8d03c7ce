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

  static Owner of_user(std::string_view name) { return Owner(std::string(name)); }
  // The creator of a delegated key. Otherwise its first application, or its environment if it is for all applications.
  // An application is another owner in each environment to which a key is limited.
  static Owner of_key(const AccessKey& key);
  // For a caller without a login: the network of its address (network_of()).
  static Owner of_address(std::string_view address);
  // For a workload whose access keys have these owners. With several, it is none of them: otherwise the creator of a
  // rule could use up the quotas of all workloads that it matches. requires: not empty
  static Owner of_all(const std::set<Owner>& owners);

  // "ann", "app/dev/shop", "env/prod" or "net/10.0.0.7"; a name has no '/'. The same on all nodes.
  const std::string& text() const { return text_; }
  auto operator<=>(const Owner&) const = default;

 private:
  explicit Owner(std::string text) : text_(std::move(text)) {}
  std::string text_;
};

}  // namespace cc::identity
