#include "server/identity/user_directory.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/text/text.h"
#include "model/workload_rule.h"
#include "server/identity/address.h"
#include "server/identity/errors.h"
#include "server/identity/token.h"
#include "server/identity/workload_rules.h"
#include "server/identity/workload_token.h"

namespace cc::identity {
namespace {

constexpr std::size_t kLongestAuthorization = 8192;

std::unexpected<Error> not_authenticated() {
  return fail(errors::CredentialNotAccepted{});
}

bool is_valid(const AccessKey& key, Wall now) {
  return !key.revoked && !key.paused && (!key.expires || *key.expires > now);
}

bool is_usable_from(const AccessKey& key, std::string_view address, Wall now) {
  const auto contains = [&](const std::string& range) { return address_in_range(address, range); };
  return is_valid(key, now) && (key.addresses.empty() || std::ranges::any_of(key.addresses, contains));
}

void add_shared_application(std::vector<Grant>& grants, const Policy& policy, const std::string& environment) {
  if (policy.shared_application.empty()) return;
  Grant shared{.role = Role::viewer,
               .scope = {.environment = environment, .application = policy.shared_application, .team = {}}};
  if (std::ranges::find(grants, shared) == grants.end()) grants.push_back(std::move(shared));
}

// Where the user has the role keys, and reads something. "": in all.
std::set<std::string> environments_of_delegated_keys(const std::vector<Grant>& grants) {
  std::set<std::string> with_keys, with_both;
  for (const Grant& grant : grants) {
    if (grant.role == Role::keys) with_keys.insert(grant.scope.environment);
  }
  for (const Grant& grant : grants) {
    if (!allows(grant.role, Permission::read)) continue;
    const std::string& environment = grant.scope.environment;
    if (environment.empty()) return with_keys;
    if (with_keys.contains("") || with_keys.contains(environment)) with_both.insert(environment);
  }
  return with_both;
}

bool is_bearer(std::string_view scheme) {
  constexpr std::string_view kBearer = "bearer ";
  return scheme.size() > kBearer.size() && equal_ignoring_case(scheme.substr(0, kBearer.size()), kBearer);
}

std::string lower_case_name(std::string_view name) {
  std::string lowered(name);
  std::ranges::transform(lowered, lowered.begin(), lower);
  return lowered;
}

}  // namespace

UserDirectory::UserDirectory(Content content, Policy policy, const UserDirectory* before)
    : content_(std::move(content)),
      teams_(std::make_shared<const std::vector<Team>>(std::move(content_.teams))),
      memberships_(*teams_),
      workload_rules_(std::make_shared<const WorkloadRules>(
          content_.keys, before != nullptr ? before->workload_rules_.get() : nullptr)),
      policy_(std::move(policy)) {
  for (std::size_t i = 0; i < content_.users.size(); ++i)
    user_by_name_.emplace(content_.users[i].name, i);
  for (std::size_t i = 0; i < content_.applications.size(); ++i)
    applications_by_lower_case_.emplace(lower_case_name(content_.applications[i]), i);
  for (std::size_t i = 0; i < content_.keys.size(); ++i) {
    key_by_hash_.emplace(content_.keys[i].secret_hash, i);
    for (Scope& scope : scopes_of_key(content_.keys[i].environment, content_.keys[i].applications))
      keys_by_application_.emplace(std::move(scope.application), i);
  }
  anonymous_ = std::make_shared<const Caller>(Caller{.name = "anonymous",
                                                     .application_teams = content_.application_teams,
                                                     .anonymous_may_read = policy_.anonymous_may_read,
                                                     .shared_application = policy_.shared_application,
                                                     .open_applications = content_.open_applications});
}

Result<CallerPtr> UserDirectory::authenticate(std::string_view authorization, std::string_view address,
                                              Wall now) const {
  TRY(const Credential credential, read(authorization, address, now));
  return find_caller(credential, address, now);
}

Result<Credential> UserDirectory::read(std::string_view authorization, std::string_view address, Wall now) const {
  if (authorization.empty()) return Credential{};
  if (authorization.size() > kLongestAuthorization || !is_bearer(authorization)) return not_authenticated();
  std::string_view shown = authorization.substr(authorization.find(' ') + 1);
  while (shown.starts_with(' '))
    shown.remove_prefix(1);
  if (shown.starts_with("ck_")) return Credential{.token = {}, .key_hash = hash_access_key(shown)};
  auto claims = verify_token(shown, policy_.token_keys, policy_.token_lifetime, now);
  if (claims) return Credential{.token = *std::move(claims), .key_hash = {}};
  if (policy_.workloads == nullptr) return not_authenticated();
  TRY(WorkloadPtr workload, policy_.workloads->verify(shown, address, now));
  if (!workload) return not_authenticated();
  return Credential{.token = {}, .key_hash = {}, .workload = std::move(workload)};
}

Result<CallerPtr> UserDirectory::find_caller(const Credential& credential, std::string_view address, Wall now,
                                             const RevokedTokens& revoked_since) const {
  if (credential.workload) return caller_of_workload(*credential.workload, address, now);
  if (!credential.token && credential.key_hash.empty()) return anonymous_;
  CallerPtr caller = credential.token ? caller_of_token(*credential.token, now, revoked_since)
                                      : caller_of_key(credential.key_hash, address, now);
  if (!caller) return not_authenticated();
  return caller;
}

CallerPtr UserDirectory::caller_of_key(const std::string& hash, std::string_view address, Wall now) const {
  const auto at = key_by_hash_.find(hash);
  if (at == key_by_hash_.end()) return nullptr;
  const AccessKey& key = content_.keys[at->second];
  return is_usable_from(key, address, now) ? std::make_shared<const Caller>(caller_of(key)) : nullptr;
}

Result<CallerPtr> UserDirectory::caller_of_workload(const Workload& workload, std::string_view address,
                                                    Wall now) const {
  TRYV(workload.check_valid(now));
  const auto is_usable = [&](std::size_t index) { return is_usable_from(content_.keys[index], address, now); };
  TRY(const std::vector<std::size_t> found, workload_rules_->find_keys(workload, is_usable));
  // Anybody who creates keys can make them match, so the cost of a check is limited for each creator.
  constexpr std::size_t kMaxScopesOfCreator = 1000;
  std::map<std::string_view, std::size_t> scopes;
  std::set<std::pair<bool, std::vector<Grant>>> rights;
  std::vector<CallerPtr> keys;
  std::vector<std::string> names;
  for (const std::size_t index : found) {
    const AccessKey& key = content_.keys[index];
    std::size_t& used = scopes[key.created_by];
    if (used >= kMaxScopesOfCreator) continue;
    used += std::max<std::size_t>(key.applications.size(), 1);
    Caller one = caller_of(key);
    names.push_back(one.name);
    if (rights.emplace(one.reveals_what_it_reads, one.grants).second)
      keys.push_back(std::make_shared<const Caller>(std::move(one)));
  }
  Caller caller = join_keys(std::move(keys));
  caller.names_of_keys = std::move(names);
  if (caller.expires == Wall{} || workload.expires < caller.expires) caller.expires = workload.expires;
  caller.workload = workload.description;
  caller.source = workload.source;
  return std::make_shared<const Caller>(std::move(caller));
}

Caller UserDirectory::caller_of(const AccessKey& key) const {
  std::vector<Grant> grants;
  for (Scope& scope : scopes_of_key(key.environment, key.applications))
    grants.push_back({.role = key.role, .scope = std::move(scope)});
  add_shared_application(grants, policy_, key.environment);
  const bool secrets = key.role == Role::viewer && key.secrets;
  // Its creator need not be allowed to see the secrets of the shared application.
  if (const User* const user = secrets && key.delegated ? find_user(key.created_by) : nullptr) {
    const Caller creator = caller_of(*user);
    for (const Grant& grant : std::vector(grants)) {
      if (creator.may_throughout(Permission::reveal, grant.scope))
        grants.push_back({.role = Role::secrets, .scope = grant.scope});
    }
  }
  return {.kind = Caller::Kind::access_key,
          .name = actor_of_key(key.id, key.name),
          .grants = std::move(grants),
          .token_id = {},
          .expires = key.expires.value_or(Wall{}),
          .application_teams = content_.application_teams,
          .anonymous_may_read = policy_.anonymous_may_read,
          .reveals_what_it_reads = secrets && !key.delegated,
          .shared_application = policy_.shared_application,
          .key_owner = Owner::of_key(key),
          .open_applications = content_.open_applications};
}

CallerPtr UserDirectory::caller_of_token(const Claims& claims, Wall now, const RevokedTokens& revoked_since) const {
  if (claims.expires <= now || content_.revoked_tokens.contains(claims.token_id) ||
      revoked_since.contains(claims.token_id))
    return nullptr;
  // The keys of an observer change while it runs.
  if (std::ranges::count(policy_.token_keys, claims.public_key) == 0) return nullptr;
  // Without the id of the token, it cannot be renewed.
  if (claims.user == kHolderOfSecret) {
    return std::make_shared<const Caller>(Caller{.kind = Caller::Kind::user,
                                                 .name = claims.user,
                                                 .grants = {{.role = Role::operator_, .scope = {}}},
                                                 .expires = claims.expires,
                                                 .application_teams = content_.application_teams});
  }
  const User* user = find_user(claims.user);
  // Tokens are compared by epoch, not by time, since clocks differ between nodes. A user who was deleted and created
  // again has a new epoch.
  if (user == nullptr || user->disabled || claims.epoch != user->token_epoch) return nullptr;
  Caller caller = caller_of(*user);
  caller.token_id = claims.token_id;
  caller.expires = claims.expires;
  caller.renewable_until = claims.renewable_until;
  caller.token_key = claims.public_key;
  return std::make_shared<const Caller>(std::move(caller));
}

Caller UserDirectory::caller_of(const User& user) const {
  std::vector<Grant> grants = memberships_.effective_grants(user);
  // Each key reads the shared application, and a key must not read more than its creator.
  for (const std::string& environment : environments_of_delegated_keys(grants))
    add_shared_application(grants, policy_, environment);
  // The members of a team see what its applications get, and whoever has a role for it sees the configs that it owns.
  const auto owns_config = [&](const std::string& team) {
    return content_.config_teams &&
           std::ranges::any_of(*content_.config_teams, [&](const auto& one) { return one.second == team; });
  };
  for (const HeldGrant& held : memberships_.held_by(user)) {
    const std::string& team = held.grant.scope.team;
    if (!team.empty() && allows(held.grant.role, Permission::read) && (team == held.team || owns_config(team)))
      add_shared_application(grants, policy_, held.grant.scope.environment);
  }
  return {.kind = Caller::Kind::user,
          .name = user.name,
          .grants = std::move(grants),
          .token_id = {},
          .application_teams = content_.application_teams,
          .anonymous_may_read = policy_.anonymous_may_read,
          .shared_application = policy_.shared_application,
          .config_teams = content_.config_teams,
          .open_applications = content_.open_applications};
}

CallerPtr UserDirectory::caller_if_valid(const AccessKey& key, Wall now) const {
  return is_valid(key, now) ? std::make_shared<const Caller>(caller_of(key)) : nullptr;
}

CallerPtr UserDirectory::find_by_name(std::string_view name, Wall now) const {
  if (const std::string_view id = key_of_actor(name).id; !id.empty()) {
    const auto key = std::ranges::find(content_.keys, id, &AccessKey::id);
    return key == content_.keys.end() ? nullptr : caller_if_valid(*key, now);
  }
  const User* const user = find_user(name);
  if (user == nullptr || user->disabled) return nullptr;
  return std::make_shared<const Caller>(caller_of(*user));
}

std::vector<const AccessKey*> UserDirectory::valid_keys(std::string_view environment, std::string_view application,
                                                        Wall now) const {
  std::vector<const AccessKey*> valid;
  const auto [first, last] = keys_by_application_.equal_range(application);
  for (auto at = first; at != last; ++at) {
    const AccessKey& key = content_.keys[at->second];
    const bool can_sign = key.role == Role::viewer && is_valid(key, now) && !is_stored_workload_rule(key.secret_hash);
    if (can_sign && (key.environment.empty() || key.environment == environment)) valid.push_back(&key);
  }
  return valid;
}

bool UserDirectory::is_open(std::string_view environment, std::string_view application) const {
  if (!content_.open_applications) return false;
  const auto at = content_.open_applications->find(application);
  return at != content_.open_applications->end() && std::ranges::find(at->second, environment) != at->second.end();
}

std::string_view UserDirectory::application_named(std::string_view name) const {
  std::string_view first;
  for (auto [at, end] = applications_by_lower_case_.equal_range(lower_case_name(name)); at != end; ++at) {
    const std::string_view each = content_.applications[at->second];
    if (each == name) return each;
    if (first.empty() || each < first) first = each;
  }
  return first;
}

const Team* UserDirectory::find_team(std::string_view name) const {
  const auto at = std::ranges::lower_bound(*teams_, name, std::less<>(), &Team::name);
  return at == teams_->end() || at->name != name ? nullptr : &*at;
}

bool UserDirectory::needs_steps(const std::string& environment, const std::string& application,
                                const std::string& config) const {
  const auto required = content_.rules.with_steps.find(environment);
  if (required == content_.rules.with_steps.end()) return false;
  const auto owner = content_.application_teams->find(application);
  const ConfigTeams* const shared = application == policy_.shared_application ? content_.config_teams.get() : nullptr;
  return std::ranges::any_of(required->second, [&](const std::string& team) {
    if (shared != nullptr && team_with_rules_for(*shared, config) == team) return true;
    return team.empty() || (owner != content_.application_teams->end() && owner->second == team);
  });
}

const User* UserDirectory::find_user(std::string_view name) const {
  const auto at = user_by_name_.find(name);
  return at == user_by_name_.end() ? nullptr : &content_.users[at->second];
}

}  // namespace cc::identity
