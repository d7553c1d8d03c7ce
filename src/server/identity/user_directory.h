// An immutable snapshot of users, access keys and permissions. All I/O threads share it, and replace it when the state
// changes. Lookups take no lock and do no I/O. An updated directory shares its unchanged data with the previous one.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/shared_sorted_list.h"
#include "model/roles.h"
#include "model/team.h"
#include "model/types.h"
#include "server/identity/caller.h"
#include "server/identity/token.h"

namespace cc::identity {

struct WorkloadIdentity;
class WorkloadRules;
class WorkloadVerifier;

using Users = SharedSortedList<User, &User::name>;
using AccessKeys = SharedSortedList<AccessKey, &AccessKey::id>;
using RevokedTokens = std::unordered_map<std::string, Timestamp>;  // token id → its expiry

// Settings for checking contents: server/service/checks/content_policy.h.
struct ConfigPublishRules {
  using StringListMap = std::unordered_map<std::string, std::vector<std::string>>;
  StringListMap parsers_by_application;           // by application: "spring-boot@3.5"
  StringListMap refused_warnings_by_environment;  // by environment: codes, or "all"
  // The teams whose applications require steps in each environment; "" stands for all applications. This only
  // determines which commands need to carry facts about instances. The state makes the actual decision.
  StringListMap step_teams_by_environment;
};

// A parsed credential with a verified signature. It stays valid when the directory changes; the caller must be looked
// up again.
struct VerifiedCredential {
  std::optional<TokenClaims> token_claims;
  std::string access_key_hash;                         // of an access key
  std::shared_ptr<const WorkloadIdentity> workload{};  // with none of the three, the caller is anonymous
};

// Settings of a node for authentication and access.
struct AuthPolicy {
  // The public keys that verify tokens. Empty on an observer, which uses the keys in the state.
  std::vector<std::string> token_public_keys{};
  std::chrono::milliseconds token_lifetime = std::chrono::hours(24);  // the setting security.jwt_expiration
  bool allow_anonymous_read = false;
  std::vector<std::string> allowed_hosts{};       // host names for anonymous reads, see is_allowed_host()
  std::string shared_application{};               // readable with every access key; empty if there is none
  WorkloadVerifier* workload_verifier = nullptr;  // not owned; if null, workload tokens are rejected
};

class UserDirectory {
 public:
  struct Snapshot {
    std::vector<User> users;
    std::vector<AccessKey> access_keys;
    RevokedTokens revoked_tokens;
    std::shared_ptr<const TeamByApplication> application_teams = std::make_shared<const TeamByApplication>();
    ConfigPublishRules publish_rules{};
    std::vector<Team> teams{};                               // ordered by name
    std::shared_ptr<const TeamByConfigName> config_teams{};  // of the shared application; null if it has none
    std::vector<std::string> applications{};                 // without those that a publish has created since
    std::shared_ptr<const EnvironmentsByApplication> public_applications{};  // may be null
    EnvironmentsByApplication shared_secret_grants{};
  };
  // Reuses the parsed workload rules of `previous`, the directory being replaced.
  UserDirectory(Snapshot data, AuthPolicy policy, const UserDirectory* previous = nullptr);

  struct Update {
    // The users and keys that changed. Those missing from `users` and `access_keys` were deleted.
    std::vector<std::string> changed_user_names{}, changed_key_ids{};
    std::vector<User> users{};
    std::vector<AccessKey> access_keys{};
    std::optional<RevokedTokens> revoked_tokens{};  // all of them, if they have changed
    std::vector<std::string> new_applications{};    // without a team or any other property
  };
  UserDirectory with_update(Update update) const;
  // Returns true if `caller`, as resolved by `previous`, is certain to be the same here. Much cheaper than resolving it
  // again.
  bool is_caller_unchanged(const Caller& caller, const UserDirectory& previous) const;

  // `authorization`: value of the Authorization header ("Bearer <jwt or access key>") or "" (anonymous). Errors are
  // unauthenticated, here and below, and do not reveal which part was wrong; for tokens of workloads, see
  // WorkloadVerifier::verify() and WorkloadRules::find_matching_access_keys().
  Result<VerifiedCredential> verify_credential(std::string_view authorization, std::string_view client_ip,
                                               Timestamp now) const;
  // `client_ip`: the client's, for keys that are limited to addresses. `recently_revoked`: tokens that were revoked
  // after this directory was created.
  Result<CallerPtr> resolve_caller(const VerifiedCredential& credential, std::string_view client_ip, Timestamp now,
                                   const RevokedTokens& recently_revoked = {}) const;
  Result<CallerPtr> authenticate(std::string_view authorization, std::string_view client_ip, Timestamp now) const;

  // Finds a user or access key by its name in audit records, with its current permissions. For scheduled jobs. Null
  // if it was deleted, disabled or revoked, or has expired.
  CallerPtr find_caller_by_name(std::string_view name, Timestamp now) const;
  CallerPtr make_caller_if_valid(const AccessKey& key, Timestamp now) const;  // likewise, for one of access_keys()

  // Returns the caller that `user` is while enabled. It need not be one of users().
  Caller make_caller(const User& user) const;

  const User* find_user(std::string_view name) const;
  // Returns `name` if it is in Snapshot::applications, or else the first case-insensitive match, or "".
  std::string_view canonical_application_name(std::string_view name) const;
  const Team* find_team(std::string_view name) const;
  const std::vector<Team>& teams() const { return organization_->teams; }  // by name
  const TeamMembershipIndex& team_memberships() const { return organization_->memberships; }
  // Returns the application's valid access keys for the environment, except those of pipelines and workloads. IP ranges
  // are not checked. Keys that cover all applications are returned only for an empty `application`.
  std::vector<const AccessKey*> find_signing_keys(std::string_view environment, std::string_view application,
                                                  Timestamp now) const;
  const Users& users() const { return users_; }
  const AccessKeys& access_keys() const { return keys_; }
  const std::shared_ptr<const TeamByApplication>& application_teams() const { return organization_->application_teams; }
  // Returns the teams of the shared application's configs, or null if it has none.
  const std::shared_ptr<const TeamByConfigName>& config_teams() const { return organization_->config_teams; }
  const Caller& anonymous_caller() const { return *anonymous_; }
  // Returns the Application::shared_secret_environments of all applications that have some.
  const EnvironmentsByApplication& shared_secret_grants() const { return organization_->shared_secret_grants; }
  const ConfigPublishRules& publish_rules() const { return organization_->publish_rules; }
  // Consults ConfigPublishRules::step_teams_by_environment. `config_name` is the config's name.
  bool requires_steps(const std::string& environment, const std::string& application,
                      const std::string& config_name) const;
  const AuthPolicy& auth_policy() const { return policy_; }

 private:
  CallerPtr resolve_access_key(const std::string& hash, std::string_view client_ip, Timestamp now) const;
  Result<CallerPtr> resolve_workload(const WorkloadIdentity& workload, std::string_view client_ip, Timestamp now) const;
  Caller make_caller(const AccessKey& key) const;
  // Returns where a key that reads secrets also reads those of the shared application. "" stands for all environments.
  std::set<std::string> shared_secret_environments(const AccessKey& key) const;
  CallerPtr resolve_token(const TokenClaims& claims, Timestamp now, const RevokedTokens& recently_revoked) const;

  void index_keys(std::vector<const AccessKey*> removed, std::span<const AccessKey* const> added);
  void add_applications(std::vector<std::string> names);

  // The data that an Update never changes.
  struct Organization {
    std::shared_ptr<const TeamByApplication> application_teams;
    ConfigPublishRules publish_rules;
    std::shared_ptr<const TeamByConfigName> config_teams;
    std::shared_ptr<const EnvironmentsByApplication> public_applications;
    EnvironmentsByApplication shared_secret_grants;
    std::vector<Team> teams;
    TeamMembershipIndex memberships{teams};  // points into `teams`
  };
  using KeyIndex = std::vector<std::pair<std::string_view, const AccessKey*>>;  // sorted by text, then by id
  using NameIndex = std::vector<std::pair<std::string, std::string>>;           // in lower case, and as it is; sorted

  std::shared_ptr<const Organization> organization_;
  Users users_;
  AccessKeys keys_;
  KeyIndex keys_by_hash_, keys_by_application_;
  std::shared_ptr<const RevokedTokens> revoked_tokens_;
  std::shared_ptr<const NameIndex> applications_ = std::make_shared<const NameIndex>();
  std::shared_ptr<const WorkloadRules> workload_rules_;
  AccessKeys workload_keys_;        // the copy of keys_ that workload_rules_ indexes into
  std::uint64_t update_count_ = 0;  // since organization_ was made
  std::set<std::string, std::less<>> updated_users_, updated_keys_;  // by the last Update
  CallerPtr anonymous_;
  AuthPolicy policy_;
};
using UserDirectoryPtr = std::shared_ptr<const UserDirectory>;

}  // namespace cc::identity
