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

// Obtain it from Caller::owner() or service::RequestContext::quota_owner().
class QuotaOwner {
 public:
  QuotaOwner() = default;  // the node itself: work that is done for all callers

  static QuotaOwner from_user(std::string_view name) { return QuotaOwner(std::string(name)); }
  // A delegated key is owned by its creator. Any other key is owned by its first application or, if it covers all
  // applications, by its environment. An application is a separate owner in each environment to which a key is limited.
  static QuotaOwner from_access_key(const AccessKey& key);
  // An anonymous caller is charged by its client_network().
  static QuotaOwner from_ip(std::string_view ip);
  // Returns the owner of a workload whose access keys have these owners, of which there must be at least one. Several
  // owners combine into a distinct one, or else the creator of a rule could exhaust the quotas of every workload that
  // it matches.
  static QuotaOwner combine(const std::set<QuotaOwner>& owners);

  // Returns an ID that is the same on all nodes: "ann", "app/dev/shop", "env/prod" or "net/10.0.0.7". Names contain no
  // '/'.
  const std::string& id() const { return id_; }
  auto operator<=>(const QuotaOwner&) const = default;

 private:
  explicit QuotaOwner(std::string id) : id_(std::move(id)) {}
  std::string id_;
};

}  // namespace cc::identity
