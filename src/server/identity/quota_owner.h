// Who pays for a request. All quotas and shares count by owner, never by credential, and by team rather than by
// application, because a team creates both at will. See docs/decisions/0072-quotas-have-one-owner.md.
#pragma once

#include <compare>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace cc {
struct AccessKey;
}

namespace cc::identity {

using TeamByApplication = std::unordered_map<std::string, std::string>;  // application → team

// Obtain it from Caller::quota_owner() or service::RequestContext::quota_owner().
class QuotaOwner {
 public:
  QuotaOwner() = default;  // the node itself: work that is done for all callers

  static QuotaOwner from_user(std::string_view name) { return QuotaOwner(std::string(name)); }
  // A delegated key is owned by its creator. Any other key is owned by the team of its first application, by that
  // application if it has no team, or by its environment if it covers all applications. A team or an application is a
  // separate owner in each environment to which a key is limited.
  static QuotaOwner from_access_key(const AccessKey& key, const TeamByApplication& teams = {});
  // An anonymous caller is charged by its client_network().
  static QuotaOwner from_ip(std::string_view ip);
  // Returns the owner of a workload whose access keys have these owners, of which there must be at least one. Several
  // owners combine into a distinct one, or else the creator of a rule could exhaust the quotas of every workload that
  // it matches.
  static QuotaOwner combine(const std::set<QuotaOwner>& owners);

  // Returns an ID that is the same on all nodes: "ann", "team/dev/sales", "app/dev/shop", "env/prod" or
  // "net/10.0.0.7". Names contain no '/'.
  const std::string& id() const { return id_; }
  auto operator<=>(const QuotaOwner&) const = default;

 private:
  explicit QuotaOwner(std::string id) : id_(std::move(id)) {}
  std::string id_;
};

}  // namespace cc::identity
