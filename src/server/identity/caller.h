// The caller of a request, and its permissions.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/roles.h"
#include "server/identity/quota_owner.h"

namespace cc::identity {

using EnvironmentsByApplication = std::map<std::string, std::vector<std::string>, std::less<>>;  // No list is empty.

// Once built, a Caller is shared as an immutable CallerPtr, which any thread may read.
struct Caller {
  enum class Kind { anonymous, user, access_key, system } kind = Kind::anonymous;
  std::string name;  // user name; format_access_key_actor(); "anonymous"; "system"
  // A user has its own grants and those of its teams. An access key has its role in each of its scopes, followed by
  // viewer on the shared application, and by `secrets` wherever it reveals.
  std::vector<Grant> grants;
  std::string token_id;            // id of the JWT, for revoking it
  Timestamp expires_at{};          // expiry of the credential; the caller must not be used after it
  Timestamp renewable_until{};     // tokens only; see TokenClaims
  std::string token_public_key{};  // tokens only; the key that verified the token
  std::shared_ptr<const TeamByApplication> application_teams;
  bool allow_anonymous_read = false;                   // setting security.anonymous_read; not for secret configs
  std::string workload_description{};                  // workloads only; see WorkloadIdentity::description
  std::string shared_application{};                    // setting security.shared_application
  std::string workload_source{};                       // workloads only; see WorkloadIdentity::release_source
  std::optional<QuotaOwner> access_key_quota_owner{};  // access keys only; see QuotaOwner::from_access_key()
  // If a workload matches several access keys, this holds the caller for each, by priority. The merged caller has the
  // name of the first and the grants of all.
  std::vector<std::shared_ptr<const Caller>> access_key_callers{};
  std::shared_ptr<const Caller> original_caller{};         // the original, set by narrow_to_authorized_access_keys()
  std::vector<std::string> access_key_names{};             // every key that a workload matches, even redundant ones
  std::shared_ptr<const TeamByConfigName> config_teams{};  // users only; teams owning shared configs, or null
  // Readable by anyone. The name "" stands for all applications. May be null.
  std::shared_ptr<const EnvironmentsByApplication> public_applications{};
  // Set if an observer has forwarded the request: the environments whose secrets its site may have. The response passes
  // through that site, so has_permission() denies `reveal` everywhere else.
  std::optional<std::vector<std::string>> site_environments{};

  // Returns true if `actor` names this caller. A workload matches the name of each of its access keys.
  bool matches_actor(std::string_view actor) const;

  // Returns the owner whose quotas this caller uses. `client_ip` matters only for anonymous callers.
  QuotaOwner quota_owner(std::string_view client_ip) const {
    if (access_key_quota_owner) return *access_key_quota_owner;
    return kind == Kind::anonymous ? QuotaOwner::from_ip(client_ip) : QuotaOwner::from_user(name);
  }

  // Returns the application's team, or "" if it has none or does not exist.
  std::string_view application_team(std::string_view application) const;

  // Returns the application if the caller is an access key for exactly one, not counting the shared application.
  // Otherwise returns "".
  std::string_view access_key_application() const;

  // Returns true if `public_applications` has the application in that environment. "" asks for all applications.
  bool is_public(std::string_view environment, std::string_view application) const;

  // Returns false if `site_environments` keeps the secrets of that environment from the caller, even its own.
  bool can_receive_secrets(std::string_view environment) const;

  // Returns true if the caller has the permission in the given scope. An empty environment or application requires a
  // grant that is not limited to one.
  bool has_permission(Permission permission, std::string_view environment = {},
                      std::string_view application = {}) const;
  // Checks a single config. Unlike the overload above, it considers that a team can own a config of the shared
  // application.
  bool has_permission(Permission permission, const ConfigAddress& address) const;
  // Returns true if the caller has the permission in any part of the scope; an empty argument matches anything. Used
  // for listings, and to decide whether the scope itself is visible.
  bool has_permission_anywhere(Permission permission, std::string_view environment = {},
                               std::string_view application = {}) const;
  // Returns true if the caller may see how a part of the scope is set up, such as its rules and schemas.
  bool can_see_scope(std::string_view environment = {}, std::string_view application = {}) const;
  // Returns true if the caller has the permission throughout the scope.
  bool has_permission_in_entire_scope(Permission permission, const AccessScope& scope) const;
  // Returns true if the caller may give `grant` to others. The role `emergency` bypasses the rules of environments, so
  // it also takes the permission to change them. No access key appoints global administrators or operators, who
  // control passwords, nodes and backups.
  bool can_grant(const Grant& grant) const;
  // Like has_permission_anywhere(), but `scope` may name a team.
  bool has_permission_anywhere_in_scope(Permission permission, const AccessScope& scope) const;
  // Like has_permission(), but fails with permission_denied, naming the permission, the scope and a role that grants
  // it. Anonymous callers get unauthenticated instead.
  Result<> require_permission(Permission permission, std::string_view environment = {},
                              std::string_view application = {}) const;
  // Describes a scope without a team for an error message. The shared application is described rather than named.
  MessageArg describe_scope(const AccessScope& scope) const;
};
using CallerPtr = std::shared_ptr<const Caller>;

// Builds the caller for a workload that matches all these access keys. `key_callers` must not be empty.
Caller merge_access_key_callers(std::vector<CallerPtr> key_callers);

// Restricts a workload that matches several access keys to those that have `permission`, because a change has a single
// actor, who must be allowed all of it. The other keys still grant reads. Does nothing for other callers, for read-only
// permissions, or if no key has the permission. The new caller keeps the old one alive, so references to it stay valid.
void narrow_to_authorized_access_keys(CallerPtr& caller, Permission permission, std::string_view environment,
                                      std::string_view application);

}  // namespace cc::identity
