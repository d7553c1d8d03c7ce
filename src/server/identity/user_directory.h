// Users, access keys and permissions. An immutable value that all I/O threads share, and replace when the state
// changes. Lookups take no lock and do no I/O. A directory with other users or keys shares all else with the one
// before.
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
#include "base/shared_list.h"
#include "model/roles.h"
#include "model/team.h"
#include "model/types.h"
#include "server/identity/caller.h"
#include "server/identity/token.h"

namespace cc::identity {

struct Workload;
class WorkloadRules;
class WorkloadVerifier;

using Users = SharedList<User, &User::name>;
using AccessKeys = SharedList<AccessKey, &AccessKey::id>;
using RevokedTokens = std::unordered_map<std::string, Wall>;  // token id → its expiry

// Settings for checking contents: server/service/checks/lint_and_schema_policy.h.
struct ContentRules {
  using Lists = std::unordered_map<std::string, std::vector<std::string>>;
  Lists readers;           // by application: "spring-boot@3.5"
  Lists refused_warnings;  // by environment: codes, or "all"
  // By environment: the teams whose applications need steps there, or "" for all applications. Only says for which
  // changes the state needs facts about instances: it decides itself.
  Lists with_steps;
};

// A parsed credential with a verified signature. It stays valid when the directory changes; the caller must be looked
// up again.
struct Credential {
  std::optional<Claims> token;
  std::string key_hash;                        // of an access key
  std::shared_ptr<const Workload> workload{};  // with none of the three, the caller is anonymous
};

// Settings of a node for authentication and access.
struct Policy {
  // The public keys of the secrets whose tokens are accepted. None: those of the state, for an observer.
  std::vector<std::string> token_keys{};
  std::chrono::milliseconds token_lifetime = std::chrono::hours(24);  // the setting security.jwt_expiration
  bool anonymous_may_read = false;
  std::vector<std::string> allowed_hosts{};  // host names for anonymous reads, see is_allowed_host()
  std::string shared_application{};          // readable with every access key; empty if there is none
  WorkloadVerifier* workloads = nullptr;     // must outlive its use; null: their tokens are not accepted
};

class UserDirectory {
 public:
  struct Content {
    std::vector<User> users;
    std::vector<AccessKey> keys;
    RevokedTokens revoked_tokens;
    std::shared_ptr<const ApplicationTeams> application_teams = std::make_shared<const ApplicationTeams>();
    ContentRules rules{};
    std::vector<Team> teams{};                                    // ordered by name
    std::shared_ptr<const ConfigTeams> config_teams{};            // of the shared application; null if it has none
    std::vector<std::string> applications{};                      // without those that a publish has created since
    std::shared_ptr<const OpenApplications> open_applications{};  // null: none
  };
  // `before`: the directory that it replaces, whose parsed rules of workloads it shares.
  UserDirectory(Content content, Policy policy, const UserDirectory* before = nullptr);

  struct Update {
    // Of the users and keys that have changed. Those that `users` and `keys` lack were deleted.
    std::vector<std::string> user_names{}, key_ids{};
    std::vector<User> users{};
    std::vector<AccessKey> keys{};
    std::optional<RevokedTokens> revoked_tokens{};  // all of them, if they have changed
    std::vector<std::string> new_applications{};    // without a team or any other property
  };
  UserDirectory updated(Update update) const;
  // Whether `caller`, which `before` has found, is certainly the same here. Much cheaper than to find it again.
  bool keeps(const Caller& caller, const UserDirectory& before) const;

  // `authorization`: value of the Authorization header ("Bearer <jwt or access key>") or "" (anonymous). Errors are
  // unauthenticated, here and below, and do not reveal which part was wrong; for tokens of workloads, see
  // WorkloadVerifier::verify() and WorkloadRules::find_keys().
  Result<Credential> read(std::string_view authorization, std::string_view address, Wall now) const;
  // `address`: the client's, for keys that are limited to addresses. `revoked_since`: tokens that were revoked after
  // this directory was created.
  Result<CallerPtr> find_caller(const Credential& credential, std::string_view address, Wall now,
                                const RevokedTokens& revoked_since = {}) const;
  Result<CallerPtr> authenticate(std::string_view authorization, std::string_view address, Wall now) const;

  // Finds a user or access key by its name in audit records, with its current permissions. For scheduled jobs. Null
  // if it was deleted, disabled or revoked, or has expired.
  CallerPtr find_by_name(std::string_view name, Wall now) const;
  CallerPtr caller_if_valid(const AccessKey& key, Wall now) const;  // the same for one of keys()

  // What the user may do while it is enabled. It need not be one of users().
  Caller caller_of(const User& user) const;

  const User* find_user(std::string_view name) const;
  // `name`, if Content::applications has it; otherwise the first that differs only in upper and lower case, or "".
  std::string_view application_named(std::string_view name) const;
  const Team* find_team(std::string_view name) const;
  const std::vector<Team>& teams() const { return organization_->teams; }  // by name
  const Memberships& memberships() const { return organization_->memberships; }
  // The valid access keys of an application for the environment, without those of pipelines and workloads. Their
  // address ranges are not checked. With the application "": the keys for all applications, which are not among those
  // of any other.
  std::vector<const AccessKey*> valid_keys(std::string_view environment, std::string_view application, Wall now) const;
  const Users& users() const { return users_; }
  const AccessKeys& keys() const { return keys_; }
  const std::shared_ptr<const ApplicationTeams>& application_teams() const { return organization_->application_teams; }
  const Caller& anonymous() const { return *anonymous_; }
  // By Application::anonymous_read, whatever the setting of the node is.
  bool is_open(std::string_view environment, std::string_view application) const;
  const ContentRules& content_rules() const { return organization_->rules; }
  // By ContentRules::with_steps. `config`: its name.
  bool needs_steps(const std::string& environment, const std::string& application, const std::string& config) const;
  const Policy& policy() const { return policy_; }

 private:
  CallerPtr caller_of_key(const std::string& hash, std::string_view address, Wall now) const;
  Result<CallerPtr> caller_of_workload(const Workload& workload, std::string_view address, Wall now) const;
  Caller caller_of(const AccessKey& key) const;
  CallerPtr caller_of_token(const Claims& claims, Wall now, const RevokedTokens& revoked_since) const;

  void index_keys(std::vector<const AccessKey*> removed, std::span<const AccessKey* const> added);
  void add_applications(std::vector<std::string> names);

  // What no Update changes.
  struct Organization {
    std::shared_ptr<const ApplicationTeams> application_teams;
    ContentRules rules;
    std::shared_ptr<const ConfigTeams> config_teams;
    std::shared_ptr<const OpenApplications> open_applications;
    std::vector<Team> teams;
    Memberships memberships{teams};  // points into `teams`
  };
  using KeyIndex = std::vector<std::pair<std::string_view, const AccessKey*>>;  // sorted by text, then by id
  using Names = std::vector<std::pair<std::string, std::string>>;               // in lower case, and as it is; sorted

  std::shared_ptr<const Organization> organization_;
  Users users_;
  AccessKeys keys_;
  KeyIndex keys_by_hash_, keys_by_application_;
  std::shared_ptr<const RevokedTokens> revoked_tokens_;
  std::shared_ptr<const Names> applications_ = std::make_shared<const Names>();
  std::shared_ptr<const WorkloadRules> workload_rules_;
  AccessKeys workload_keys_;   // keys_, when workload_rules_ were made: these have indexes into it
  std::uint64_t updates_ = 0;  // since organization_ was made
  std::set<std::string, std::less<>> updated_users_, updated_keys_;  // by the last Update
  CallerPtr anonymous_;
  Policy policy_;
};
using UserDirectoryPtr = std::shared_ptr<const UserDirectory>;

}  // namespace cc::identity
