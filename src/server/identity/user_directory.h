// Users, access keys and permissions. An immutable value that all I/O threads share, and replace when the state
// changes. Lookups take no lock and do no I/O.
#pragma once

#include <chrono>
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
#include "model/team.h"
#include "model/types.h"
#include "server/identity/caller.h"
#include "server/identity/token.h"

namespace cc::identity {

struct Workload;
class WorkloadRules;
class WorkloadVerifier;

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
    std::vector<User> users;      // ordered by name
    std::vector<AccessKey> keys;  // ordered by id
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
  const std::vector<Team>& teams() const { return *teams_; }  // by name
  const Memberships& memberships() const { return memberships_; }
  // The valid access keys of an application for the environment, without those of pipelines and workloads. Their
  // address ranges are not checked. With the application "": the keys for all applications, which are not among those
  // of any other.
  std::vector<const AccessKey*> valid_keys(std::string_view environment, std::string_view application, Wall now) const;
  const std::vector<User>& users() const { return content_.users; }     // by name
  const std::vector<AccessKey>& keys() const { return content_.keys; }  // by id
  const std::shared_ptr<const ApplicationTeams>& application_teams() const { return content_.application_teams; }
  const Caller& anonymous() const { return *anonymous_; }
  // By Application::anonymous_read, whatever the setting of the node is.
  bool is_open(std::string_view environment, std::string_view application) const;
  const ContentRules& content_rules() const { return content_.rules; }
  // By ContentRules::with_steps. `config`: its name.
  bool needs_steps(const std::string& environment, const std::string& application, const std::string& config) const;
  const Policy& policy() const { return policy_; }

 private:
  CallerPtr caller_of_key(const std::string& hash, std::string_view address, Wall now) const;
  Result<CallerPtr> caller_of_workload(const Workload& workload, std::string_view address, Wall now) const;
  Caller caller_of(const AccessKey& key) const;
  CallerPtr caller_of_token(const Claims& claims, Wall now, const RevokedTokens& revoked_since) const;

  Content content_;                                 // without its teams
  std::shared_ptr<const std::vector<Team>> teams_;  // shared by copies, because memberships_ points into it
  Memberships memberships_;
  std::map<std::string, std::size_t, std::less<>> user_by_name_;
  std::unordered_map<std::string, std::size_t> key_by_hash_;
  std::unordered_multimap<std::string, std::size_t> applications_by_lower_case_;
  std::multimap<std::string, std::size_t, std::less<>> keys_by_application_;
  std::shared_ptr<const WorkloadRules> workload_rules_;
  CallerPtr anonymous_;
  Policy policy_;
};
using UserDirectoryPtr = std::shared_ptr<const UserDirectory>;

}  // namespace cc::identity
