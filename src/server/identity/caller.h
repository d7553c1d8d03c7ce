// The caller of a request, and its permissions.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/roles.h"
#include "server/identity/owner.h"

namespace cc::identity {

using ApplicationTeams = std::unordered_map<std::string, std::string>;  // application → team
// Those that all callers read, each with its environments: Application::anonymous_read. No list is empty.
using PublicApplications = std::map<std::string, std::vector<std::string>, std::less<>>;

struct Caller {
  enum class Kind { anonymous, user, access_key, system } kind = Kind::anonymous;
  std::string name;  // user name; format_access_key_actor(); "anonymous"; "system"
  // Of a user: its own and those of its teams. Of an access key: its role in each scope, then viewer of the shared
  // application.
  std::vector<Grant> grants;
  std::string token_id;            // id of the JWT, for revoking it
  Timestamp expires_at{};          // expiry of the credential; the caller must not be used after it
  Timestamp renewable_until{};     // of a token: TokenClaims::renewable_until
  std::string token_public_key{};  // of a token: TokenClaims::public_key
  std::shared_ptr<const ApplicationTeams> application_teams;
  bool allow_anonymous_read = false;   // setting security.anonymous_read; not for secret configs
  bool can_read_secrets = false;       // AccessKey::secrets, unless it is delegated: then it has grants of secrets
  std::string workload_description{};  // the pod or job whose token stands for the access key: Workload::description
  std::string shared_application{};    // setting security.shared_application
  std::string workload_source{};       // Workload::workload_source
  std::optional<Owner> key_owner{};    // of an access key: Owner::of_key()
  // Of a workload that several access keys accept: the caller of each, by priority. It has the name of the first, and
  // the grants of all.
  std::vector<std::shared_ptr<const Caller>> key_callers{};
  std::shared_ptr<const Caller> narrowed_from{};  // what narrow_to_authorized_keys() has made this one from
  std::vector<std::string> access_key_names{};    // of a workload: all that accept it, also those that add no right
  std::shared_ptr<const TeamByConfigName> config_teams{};  // of a user: those of the shared application; may be null
  std::shared_ptr<const PublicApplications> public_applications{};  // null: none

  // Whether this caller is the author or actor with that name. A workload acts under each of its access keys.
  bool matches_actor(std::string_view actor) const;

  // Whose quotas its requests from this address use.
  Owner owner(std::string_view client_ip) const {
    if (key_owner) return *key_owner;
    return kind == Kind::anonymous ? Owner::from_ip(client_ip) : Owner::from_user(name);
  }

  // The team of an application; empty if it has none or does not exist.
  std::string_view application_team(std::string_view application) const;

  // Of an access key for one application: that one, unless it is the shared application. Otherwise empty.
  std::string_view sole_application() const;

  // Whether the caller has the permission there. Empty environment or application: not for a specific one.
  bool has_permission(Permission permission, std::string_view environment = {},
                      std::string_view application = {}) const;
  // For one config. Unlike the other form, it knows that a team can own a config of the shared application.
  bool has_permission(Permission permission, const ConfigAddress& address) const;
  // Whether the caller has the permission anywhere within the given place: for lists, and for seeing the place itself.
  bool has_permission_anywhere(Permission permission, std::string_view environment = {},
                               std::string_view application = {}) const;
  // Whether the caller has the permission everywhere within the scope: for granting roles there.
  bool has_permission_in_entire_scope(Permission permission, const Scope& scope) const;
  // Whether the caller has the permission anywhere within the scope, by its grants.
  bool has_permission_anywhere_in_scope(Permission permission, const Scope& scope) const;
  // Like has_permission(), with an error: permission_denied names the permission, the place and the role that includes
  // it; unauthenticated for the anonymous caller.
  Result<> require_permission(Permission permission, std::string_view environment = {},
                              std::string_view application = {}) const;
  // A scope without a team, for an error. The shared application is named by what it is.
  ErrorValue describe_scope(const Scope& scope) const;
};
using CallerPtr = std::shared_ptr<const Caller>;

// The caller for a workload that all these access keys accept. requires: `key_callers` is not empty
Caller merge_key_callers(std::vector<CallerPtr> key_callers);

// A change has one actor, which must be allowed all of it. So a workload with several access keys goes on with those
// that have this permission; with the others it still reads. Does nothing for other callers, for permissions that
// change nothing, or if the permission is missing. References to the old caller stay valid while the new one exists.
void narrow_to_authorized_keys(CallerPtr& caller, Permission permission, std::string_view environment,
                               std::string_view application);

}  // namespace cc::identity
