#include "server/identity/user_directory.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/text/lower_case.h"
#include "base/text/text.h"
#include "model/workload_rule.h"
#include "server/identity/errors.h"
#include "server/identity/ip_address.h"
#include "server/identity/token.h"
#include "server/identity/workload_rules.h"
#include "server/identity/workload_token.h"

namespace cc::identity {
namespace {

// The token of a CI job can list hundreds of groups. This leaves room for the other headers of a request.
constexpr std::size_t kMaxAuthorizationBytes = 24u << 10;

std::unexpected<Error> unauthenticated_error() {
  return fail(errors::CredentialNotAccepted{});
}

bool is_valid(const AccessKey& key, Timestamp now) {
  return !key.revoked && !key.paused && (!key.expires_at || *key.expires_at > now);
}

bool is_usable_from(const AccessKey& key, std::string_view client_ip, Timestamp now) {
  const auto contains = [&](const std::string& range) { return is_ip_in_range(client_ip, range); };
  return is_valid(key, now) && (key.allowed_ips.empty() || std::ranges::any_of(key.allowed_ips, contains));
}

void add_shared_application(std::vector<Grant>& grants, const AuthPolicy& policy, const std::string& environment) {
  if (policy.shared_application.empty()) return;
  Grant shared{.role = Role::viewer,
               .scope = {.environment = environment, .application = policy.shared_application, .team = {}}};
  if (std::ranges::find(grants, shared) == grants.end()) grants.push_back(std::move(shared));
}

// Returns the environments in which a user can create access keys for single applications. "" stands for all.
std::set<std::string> key_creation_environments(const std::vector<Grant>& grants) {
  std::set<std::string> with_keys, with_both;
  for (const Grant& grant : grants) {
    // An administrator of all applications reads the shared one anyway.
    const bool is_limited = !grant.scope.application.empty() || !grant.scope.team.empty();
    if (grant.role == Role::keys || (grant.role == Role::admin && is_limited))
      with_keys.insert(grant.scope.environment);
  }
  for (const Grant& grant : grants) {
    if (!role_allows(grant.role, Permission::read)) continue;
    const std::string& environment = grant.scope.environment;
    if (environment.empty()) return with_keys;
    if (with_keys.contains("") || with_keys.contains(environment)) with_both.insert(environment);
  }
  return with_both;
}

bool is_bearer(std::string_view scheme) {
  constexpr std::string_view kBearer = "bearer ";
  return scheme.size() > kBearer.size() && equals_ignore_case(scheme.substr(0, kBearer.size()), kBearer);
}

std::vector<const AccessKey*> to_key_pointers(const AccessKeys& keys) {
  std::vector<const AccessKey*> result;
  result.reserve(keys.size());
  for (const AccessKey& key : keys)
    result.push_back(&key);
  return result;
}

}  // namespace

UserDirectory::UserDirectory(Snapshot data, AuthPolicy policy, const UserDirectory* previous)
    : organization_(new Organization{.application_teams = std::move(data.application_teams),
                                     .publish_rules = std::move(data.publish_rules),
                                     .config_teams = std::move(data.config_teams),
                                     .public_applications = std::move(data.public_applications),
                                     .shared_secret_grants = std::move(data.shared_secret_grants),
                                     .teams = std::move(data.teams)}),
      users_(std::move(data.users)),
      keys_(std::move(data.access_keys)),
      revoked_tokens_(std::make_shared<const RevokedTokens>(std::move(data.revoked_tokens))),
      workload_rules_(std::make_shared<const WorkloadRules>(
          to_key_pointers(keys_), previous != nullptr ? previous->workload_rules_.get() : nullptr)),
      workload_keys_(keys_),
      policy_(std::move(policy)) {
  index_keys({}, to_key_pointers(keys_));
  add_applications(std::move(data.applications));
  anonymous_ = std::make_shared<const Caller>(Caller{.name = "anonymous",
                                                     .application_teams = organization_->application_teams,
                                                     .allow_anonymous_read = policy_.allow_anonymous_read,
                                                     .shared_application = policy_.shared_application,
                                                     .public_applications = organization_->public_applications});
}

UserDirectory UserDirectory::with_update(Update update) const {
  UserDirectory next = *this;
  ++next.update_count_;
  next.updated_users_ = {update.changed_user_names.begin(), update.changed_user_names.end()};
  next.updated_keys_ = {update.changed_key_ids.begin(), update.changed_key_ids.end()};
  next.users_ = users_.with_changes(update.changed_user_names, std::move(update.users));
  next.keys_ = keys_.with_changes(update.changed_key_ids, std::move(update.access_keys));
  std::vector<const AccessKey*> removed, added;
  for (const std::string& id : next.updated_keys_) {
    if (const AccessKey* const key = keys_.find(id)) removed.push_back(key);
    if (const AccessKey* const key = next.keys_.find(id)) added.push_back(key);
  }
  const auto has_rule = [](const AccessKey* key) { return is_encoded_workload_rule(key->secret_hash); };
  if (std::ranges::any_of(removed, has_rule) || std::ranges::any_of(added, has_rule)) {
    next.workload_rules_ = std::make_shared<const WorkloadRules>(to_key_pointers(next.keys_), workload_rules_.get());
    next.workload_keys_ = next.keys_;
  }
  next.index_keys(std::move(removed), added);
  if (update.revoked_tokens)
    next.revoked_tokens_ = std::make_shared<const RevokedTokens>(*std::move(update.revoked_tokens));
  next.add_applications(std::move(update.new_applications));
  return next;
}

bool UserDirectory::is_caller_unchanged(const Caller& caller, const UserDirectory& previous) const {
  if (previous.organization_ != organization_ || previous.update_count_ + 1 != update_count_) return false;
  if (caller.kind == Caller::Kind::anonymous) return true;
  if (caller.kind == Caller::Kind::user)
    return previous.revoked_tokens_ == revoked_tokens_ && !updated_users_.contains(caller.name);
  // A new key can also stand for a workload. With a user, its delegated keys are updated.
  if (!caller.access_key_names.empty()) return previous.workload_rules_ == workload_rules_;
  return !updated_keys_.contains(parse_access_key_actor(caller.name).id);
}

void UserDirectory::index_keys(std::vector<const AccessKey*> removed, std::span<const AccessKey* const> added) {
  KeyIndex by_hash, by_application;
  for (const AccessKey* key : added) {
    by_hash.emplace_back(key->secret_hash, key);
    if (key->applications.empty()) by_application.emplace_back(key->team, key);
    for (const std::string& application : key->applications)
      by_application.emplace_back(application, key);
  }
  std::ranges::sort(removed);
  const auto order = [](const KeyIndex::value_type& a, const KeyIndex::value_type& b) {
    return a.first != b.first ? a.first < b.first : a.second->id < b.second->id;
  };
  for (const auto& [index, new_entries] :
       {std::pair(&keys_by_hash_, &by_hash), std::pair(&keys_by_application_, &by_application)}) {
    std::erase_if(*index, [&](const auto& entry) { return std::ranges::binary_search(removed, entry.second); });
    std::ranges::sort(*new_entries, order);  // so a whole directory is only appended
    for (const auto& entry : *new_entries)
      index->insert(std::ranges::upper_bound(*index, entry, order), entry);
  }
}

void UserDirectory::add_applications(std::vector<std::string> names) {
  if (names.empty()) return;
  NameIndex result = *applications_;
  for (std::string& name : names) {
    NameIndex::value_type entry(to_ascii_lower(name), "");
    entry.second = std::move(name);
    const auto it = std::ranges::lower_bound(result, entry);
    if (it == result.end() || *it != entry) result.insert(it, std::move(entry));
  }
  applications_ = std::make_shared<const NameIndex>(std::move(result));
}

Result<CallerPtr> UserDirectory::authenticate(std::string_view authorization, std::string_view client_ip,
                                              Timestamp now) const {
  TRY(const VerifiedCredential credential, verify_credential(authorization, client_ip, now));
  return resolve_caller(credential, client_ip, now);
}

Result<VerifiedCredential> UserDirectory::verify_credential(std::string_view authorization, std::string_view client_ip,
                                                            Timestamp now) const {
  if (authorization.empty()) return VerifiedCredential{};
  if (authorization.size() > kMaxAuthorizationBytes)
    return fail(errors::CredentialTooLong{.size = authorization.size(), .limit = kMaxAuthorizationBytes});
  if (!is_bearer(authorization)) return unauthenticated_error();
  std::string_view bearer = authorization.substr(authorization.find(' ') + 1);
  while (bearer.starts_with(' '))
    bearer.remove_prefix(1);
  if (bearer.starts_with("ck_"))
    return VerifiedCredential{.token_claims = {}, .access_key_hash = hash_access_key(bearer)};
  auto claims = verify_token(bearer, policy_.token_public_keys, policy_.token_lifetime, now);
  if (claims) return VerifiedCredential{.token_claims = *std::move(claims), .access_key_hash = {}};
  if (policy_.workload_verifier == nullptr) return unauthenticated_error();
  TRY(WorkloadIdentityPtr workload, policy_.workload_verifier->verify(bearer, client_ip, now));
  if (!workload) return unauthenticated_error();
  return VerifiedCredential{.token_claims = {}, .access_key_hash = {}, .workload = std::move(workload)};
}

Result<CallerPtr> UserDirectory::resolve_caller(const VerifiedCredential& credential, std::string_view client_ip,
                                                Timestamp now, const RevokedTokens& recently_revoked) const {
  if (credential.workload) return resolve_workload(*credential.workload, client_ip, now);
  if (!credential.token_claims && credential.access_key_hash.empty()) return anonymous_;
  CallerPtr caller = credential.token_claims ? resolve_token(*credential.token_claims, now, recently_revoked)
                                             : resolve_access_key(credential.access_key_hash, client_ip, now);
  if (!caller) return unauthenticated_error();
  return caller;
}

CallerPtr UserDirectory::resolve_access_key(const std::string& hash, std::string_view client_ip, Timestamp now) const {
  const auto it = std::ranges::lower_bound(keys_by_hash_, hash, {}, &KeyIndex::value_type::first);
  if (it == keys_by_hash_.end() || it->first != hash) return nullptr;
  const AccessKey& key = *it->second;
  return is_usable_from(key, client_ip, now) ? std::make_shared<const Caller>(make_caller(key)) : nullptr;
}

Result<CallerPtr> UserDirectory::resolve_workload(const WorkloadIdentity& workload, std::string_view client_ip,
                                                  Timestamp now) const {
  TRYV(workload.validate(now));
  const auto is_usable = [&](std::size_t index) { return is_usable_from(workload_keys_.at(index), client_ip, now); };
  TRY(const std::vector<std::size_t> found, workload_rules_->find_matching_access_keys(workload, is_usable));
  // Anybody who creates keys can make them match, so the cost of a check is limited for each creator.
  constexpr std::size_t kMaxScopesPerCreator = 1000;
  std::map<std::string_view, std::size_t> scopes;
  std::set<std::vector<Grant>> rights;
  std::vector<CallerPtr> keys;
  std::vector<std::string> names;
  for (const std::size_t index : found) {
    const AccessKey& key = workload_keys_.at(index);
    std::size_t& used = scopes[key.created_by];
    if (used >= kMaxScopesPerCreator) continue;
    used += std::max<std::size_t>(key.applications.size(), 1);
    Caller key_caller = make_caller(key);
    names.push_back(key_caller.name);
    if (rights.insert(key_caller.grants).second) keys.push_back(std::make_shared<const Caller>(std::move(key_caller)));
  }
  Caller caller = merge_access_key_callers(std::move(keys));
  caller.access_key_names = std::move(names);
  if (caller.expires_at == Timestamp{} || workload.expires_at < caller.expires_at)
    caller.expires_at = workload.expires_at;
  caller.workload_description = workload.description;
  caller.workload_source = workload.release_source;
  return std::make_shared<const Caller>(std::move(caller));
}

std::set<std::string> UserDirectory::shared_secret_environments(const AccessKey& key) const {
  if (policy_.shared_application.empty() || (key.applications.empty() && key.team.empty()) ||
      std::ranges::binary_search(key.applications, policy_.shared_application))
    return {};  // There is none, or the key's own scope includes it.
  const auto creator_reveals_now = [&] {
    const User* const creator = find_user(key.created_by);
    return creator != nullptr &&
           make_caller(*creator).has_permission(Permission::reveal, key.environment, policy_.shared_application);
  };
  if (key.delegated ? creator_reveals_now() : key.can_read_shared_secrets) return {key.environment};
  std::set<std::string> environments;
  const auto is_own = [&](const std::string& application) {
    if (key.team.empty()) return std::ranges::binary_search(key.applications, application);
    return anonymous_->application_team(application) == key.team;
  };
  for (const auto& [application, granted] : shared_secret_grants()) {
    if (!is_own(application)) continue;
    for (const std::string& environment : granted) {
      if (key.environment.empty() || key.environment == environment) environments.insert(environment);
    }
  }
  return environments;
}

Caller UserDirectory::make_caller(const AccessKey& key) const {
  const std::vector<AccessScope> scopes = access_key_scopes(key);
  std::vector<Grant> grants;
  grants.reserve(scopes.size());
  for (const AccessScope& scope : scopes)
    grants.push_back({.role = key.role == Role::admin ? Role::key_admin : key.role, .scope = scope});
  if (!is_installation_key_role(key.role)) add_shared_application(grants, policy_, key.environment);
  if (key.role == Role::viewer && key.can_read_secrets) {
    for (const AccessScope& scope : scopes)
      grants.push_back({.role = Role::secrets, .scope = scope});
    for (const std::string& environment : shared_secret_environments(key)) {
      grants.push_back(
          {.role = Role::secrets, .scope = {.environment = environment, .application = policy_.shared_application}});
    }
  }
  return {.kind = Caller::Kind::access_key,
          .name = format_access_key_actor(key.id, key.name),
          .grants = std::move(grants),
          .token_id = {},
          .expires_at = key.expires_at.value_or(Timestamp{}),
          .application_teams = organization_->application_teams,
          .allow_anonymous_read = policy_.allow_anonymous_read,
          .shared_application = policy_.shared_application,
          .access_key_quota_owner = QuotaOwner::from_access_key(key, *organization_->application_teams),
          .public_applications = organization_->public_applications};
}

CallerPtr UserDirectory::resolve_token(const TokenClaims& claims, Timestamp now,
                                       const RevokedTokens& recently_revoked) const {
  if (claims.expires_at <= now || revoked_tokens_->contains(claims.token_id) ||
      recently_revoked.contains(claims.token_id))
    return nullptr;
  // The keys of an observer change while it runs.
  if (std::ranges::count(policy_.token_public_keys, claims.verifying_public_key) == 0) return nullptr;
  // Without the id of the token, it cannot be renewed.
  if (claims.user == kClusterSecretTokenSubject) {
    return std::make_shared<const Caller>(Caller{.kind = Caller::Kind::user,
                                                 .name = claims.user,
                                                 .grants = {{.role = Role::operator_, .scope = {}}},
                                                 .expires_at = claims.expires_at,
                                                 .application_teams = organization_->application_teams});
  }
  const User* user = find_user(claims.user);
  // Tokens are compared by epoch, not by time, since clocks differ between nodes. A user who was deleted and created
  // again has a new epoch.
  if (user == nullptr || user->disabled || claims.token_epoch != user->token_epoch) return nullptr;
  Caller caller = make_caller(*user);
  caller.token_id = claims.token_id;
  caller.expires_at = claims.expires_at;
  caller.renewable_until = claims.renewable_until;
  caller.token_public_key = claims.verifying_public_key;
  return std::make_shared<const Caller>(std::move(caller));
}

Caller UserDirectory::make_caller(const User& user) const {
  std::vector<Grant> grants = team_memberships().effective_grants(user);
  // Each key reads the shared application, and a key must not read more than its creator.
  for (const std::string& environment : key_creation_environments(grants))
    add_shared_application(grants, policy_, environment);
  // The members of a team see what its applications get, and whoever has a role for it sees the configs that it owns.
  const auto owns_config = [&](const std::string& team) {
    return organization_->config_teams &&
           std::ranges::any_of(*organization_->config_teams, [&](const auto& entry) { return entry.second == team; });
  };
  for (const GrantWithSource& held : team_memberships().grants_with_sources(user)) {
    const std::string& team = held.grant.scope.team;
    if (!team.empty() && role_allows(held.grant.role, Permission::read) && (team == held.team || owns_config(team)))
      add_shared_application(grants, policy_, held.grant.scope.environment);
  }
  return {.kind = Caller::Kind::user,
          .name = user.name,
          .grants = std::move(grants),
          .token_id = {},
          .application_teams = organization_->application_teams,
          .allow_anonymous_read = policy_.allow_anonymous_read,
          .shared_application = policy_.shared_application,
          .config_teams = organization_->config_teams,
          .public_applications = organization_->public_applications};
}

CallerPtr UserDirectory::make_caller_if_valid(const AccessKey& key, Timestamp now) const {
  return is_valid(key, now) ? std::make_shared<const Caller>(make_caller(key)) : nullptr;
}

CallerPtr UserDirectory::find_caller_by_name(std::string_view name, Timestamp now) const {
  if (const std::string_view id = parse_access_key_actor(name).id; !id.empty()) {
    const AccessKey* const key = keys_.find(id);
    return key == nullptr ? nullptr : make_caller_if_valid(*key, now);
  }
  const User* const user = find_user(name);
  if (user == nullptr || user->disabled) return nullptr;
  return std::make_shared<const Caller>(make_caller(*user));
}

std::vector<const AccessKey*> UserDirectory::find_signing_keys(std::string_view environment,
                                                               std::string_view application, Timestamp now) const {
  std::vector<const AccessKey*> valid;
  // The index has the keys of a team under its name, which an application can have too.
  const auto add = [&](std::string_view name, std::string_view team) {
    for (const auto& entry : std::ranges::equal_range(keys_by_application_, name, {}, &KeyIndex::value_type::first)) {
      const AccessKey& key = *entry.second;
      const bool can_sign =
          key.role == Role::viewer && is_valid(key, now) && !is_encoded_workload_rule(key.secret_hash);
      if (can_sign && key.team == team && (key.environment.empty() || key.environment == environment))
        valid.push_back(&key);
    }
  };
  add(application, "");
  if (const std::string_view team = anonymous_->application_team(application); !team.empty()) add(team, team);
  return valid;
}

std::string_view UserDirectory::canonical_application_name(std::string_view name) const {
  const auto matches =
      std::ranges::equal_range(*applications_, to_ascii_lower(name), {}, &NameIndex::value_type::first);
  if (matches.empty()) return {};
  const auto exact = std::ranges::find(matches, name, &NameIndex::value_type::second);
  return exact != matches.end() ? exact->second : matches.front().second;
}

const Team* UserDirectory::find_team(std::string_view name) const {
  const auto it = std::ranges::lower_bound(teams(), name, std::less<>(), &Team::name);
  return it == teams().end() || it->name != name ? nullptr : &*it;
}

bool UserDirectory::requires_steps(const std::string& environment, const std::string& application,
                                   const std::string& config_name) const {
  const auto required = organization_->publish_rules.step_teams_by_environment.find(environment);
  if (required == organization_->publish_rules.step_teams_by_environment.end()) return false;
  const auto owner = organization_->application_teams->find(application);
  const TeamByConfigName* const shared =
      application == policy_.shared_application ? organization_->config_teams.get() : nullptr;
  return std::ranges::any_of(required->second, [&](const std::string& team) {
    if (shared != nullptr && find_governing_team(*shared, config_name) == team) return true;
    return team.empty() || (owner != organization_->application_teams->end() && owner->second == team);
  });
}

const User* UserDirectory::find_user(std::string_view name) const {
  return users_.find(name);
}

}  // namespace cc::identity
