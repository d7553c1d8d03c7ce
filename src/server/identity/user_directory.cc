#include "server/identity/user_directory.h"

#include <algorithm>
#include <map>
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

std::vector<const AccessKey*> addresses_of(const AccessKeys& keys) {
  std::vector<const AccessKey*> all;
  all.reserve(keys.size());
  for (const AccessKey& key : keys)
    all.push_back(&key);
  return all;
}

}  // namespace

UserDirectory::UserDirectory(Content content, Policy policy, const UserDirectory* before)
    : organization_(new Organization{.application_teams = std::move(content.application_teams),
                                     .rules = std::move(content.rules),
                                     .config_teams = std::move(content.config_teams),
                                     .open_applications = std::move(content.open_applications),
                                     .teams = std::move(content.teams)}),
      users_(std::move(content.users)),
      keys_(std::move(content.keys)),
      revoked_tokens_(std::make_shared<const RevokedTokens>(std::move(content.revoked_tokens))),
      workload_rules_(std::make_shared<const WorkloadRules>(
          addresses_of(keys_), before != nullptr ? before->workload_rules_.get() : nullptr)),
      workload_keys_(keys_),
      policy_(std::move(policy)) {
  index_keys({}, addresses_of(keys_));
  add_applications(std::move(content.applications));
  anonymous_ = std::make_shared<const Caller>(Caller{.name = "anonymous",
                                                     .application_teams = organization_->application_teams,
                                                     .anonymous_may_read = policy_.anonymous_may_read,
                                                     .shared_application = policy_.shared_application,
                                                     .open_applications = organization_->open_applications});
}

UserDirectory UserDirectory::updated(Update update) const {
  UserDirectory next = *this;
  ++next.updates_;
  next.updated_users_ = {update.user_names.begin(), update.user_names.end()};
  next.updated_keys_ = {update.key_ids.begin(), update.key_ids.end()};
  next.users_ = users_.replacing(update.user_names, std::move(update.users));
  next.keys_ = keys_.replacing(update.key_ids, std::move(update.keys));
  std::vector<const AccessKey*> removed, added;
  for (const std::string& id : next.updated_keys_) {
    if (const AccessKey* const key = keys_.find(id)) removed.push_back(key);
    if (const AccessKey* const key = next.keys_.find(id)) added.push_back(key);
  }
  const auto has_rule = [](const AccessKey* key) { return is_stored_workload_rule(key->secret_hash); };
  if (std::ranges::any_of(removed, has_rule) || std::ranges::any_of(added, has_rule)) {
    next.workload_rules_ = std::make_shared<const WorkloadRules>(addresses_of(next.keys_), workload_rules_.get());
    next.workload_keys_ = next.keys_;
  }
  next.index_keys(std::move(removed), added);
  if (update.revoked_tokens)
    next.revoked_tokens_ = std::make_shared<const RevokedTokens>(*std::move(update.revoked_tokens));
  next.add_applications(std::move(update.new_applications));
  return next;
}

bool UserDirectory::keeps(const Caller& caller, const UserDirectory& before) const {
  if (before.organization_ != organization_ || before.updates_ + 1 != updates_) return false;
  if (caller.kind == Caller::Kind::anonymous) return true;
  if (caller.kind == Caller::Kind::user)
    return before.revoked_tokens_ == revoked_tokens_ && !updated_users_.contains(caller.name);
  // A new key can also stand for a workload. With a user, its delegated keys are updated.
  if (!caller.names_of_keys.empty()) return before.workload_rules_ == workload_rules_;
  return !updated_keys_.contains(key_of_actor(caller.name).id);
}

void UserDirectory::index_keys(std::vector<const AccessKey*> removed, std::span<const AccessKey* const> added) {
  KeyIndex by_hash, by_application;
  for (const AccessKey* key : added) {
    by_hash.emplace_back(key->secret_hash, key);
    if (key->applications.empty()) by_application.emplace_back("", key);
    for (const std::string& application : key->applications)
      by_application.emplace_back(application, key);
  }
  std::ranges::sort(removed);
  const auto order = [](const KeyIndex::value_type& a, const KeyIndex::value_type& b) {
    return a.first != b.first ? a.first < b.first : a.second->id < b.second->id;
  };
  for (const auto& [index, more] :
       {std::pair(&keys_by_hash_, &by_hash), std::pair(&keys_by_application_, &by_application)}) {
    std::erase_if(*index, [&](const auto& entry) { return std::ranges::binary_search(removed, entry.second); });
    std::ranges::sort(*more, order);  // so a whole directory is only appended
    for (const auto& entry : *more)
      index->insert(std::ranges::upper_bound(*index, entry, order), entry);
  }
}

void UserDirectory::add_applications(std::vector<std::string> names) {
  if (names.empty()) return;
  Names all = *applications_;
  for (std::string& name : names) {
    Names::value_type entry(lower_case_name(name), "");
    entry.second = std::move(name);
    const auto at = std::ranges::lower_bound(all, entry);
    if (at == all.end() || *at != entry) all.insert(at, std::move(entry));
  }
  applications_ = std::make_shared<const Names>(std::move(all));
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
  const auto at = std::ranges::lower_bound(keys_by_hash_, hash, {}, &KeyIndex::value_type::first);
  if (at == keys_by_hash_.end() || at->first != hash) return nullptr;
  const AccessKey& key = *at->second;
  return is_usable_from(key, address, now) ? std::make_shared<const Caller>(caller_of(key)) : nullptr;
}

Result<CallerPtr> UserDirectory::caller_of_workload(const Workload& workload, std::string_view address,
                                                    Wall now) const {
  TRYV(workload.check_valid(now));
  const auto is_usable = [&](std::size_t index) { return is_usable_from(workload_keys_.at(index), address, now); };
  TRY(const std::vector<std::size_t> found, workload_rules_->find_keys(workload, is_usable));
  // Anybody who creates keys can make them match, so the cost of a check is limited for each creator.
  constexpr std::size_t kMaxScopesOfCreator = 1000;
  std::map<std::string_view, std::size_t> scopes;
  std::set<std::pair<bool, std::vector<Grant>>> rights;
  std::vector<CallerPtr> keys;
  std::vector<std::string> names;
  for (const std::size_t index : found) {
    const AccessKey& key = workload_keys_.at(index);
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
          .application_teams = organization_->application_teams,
          .anonymous_may_read = policy_.anonymous_may_read,
          .reveals_what_it_reads = secrets && !key.delegated,
          .shared_application = policy_.shared_application,
          .key_owner = Owner::of_key(key),
          .open_applications = organization_->open_applications};
}

CallerPtr UserDirectory::caller_of_token(const Claims& claims, Wall now, const RevokedTokens& revoked_since) const {
  if (claims.expires <= now || revoked_tokens_->contains(claims.token_id) || revoked_since.contains(claims.token_id))
    return nullptr;
  // The keys of an observer change while it runs.
  if (std::ranges::count(policy_.token_keys, claims.public_key) == 0) return nullptr;
  // Without the id of the token, it cannot be renewed.
  if (claims.user == kHolderOfSecret) {
    return std::make_shared<const Caller>(Caller{.kind = Caller::Kind::user,
                                                 .name = claims.user,
                                                 .grants = {{.role = Role::operator_, .scope = {}}},
                                                 .expires = claims.expires,
                                                 .application_teams = organization_->application_teams});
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
  std::vector<Grant> grants = memberships().effective_grants(user);
  // Each key reads the shared application, and a key must not read more than its creator.
  for (const std::string& environment : environments_of_delegated_keys(grants))
    add_shared_application(grants, policy_, environment);
  // The members of a team see what its applications get, and whoever has a role for it sees the configs that it owns.
  const auto owns_config = [&](const std::string& team) {
    return organization_->config_teams &&
           std::ranges::any_of(*organization_->config_teams, [&](const auto& one) { return one.second == team; });
  };
  for (const HeldGrant& held : memberships().held_by(user)) {
    const std::string& team = held.grant.scope.team;
    if (!team.empty() && allows(held.grant.role, Permission::read) && (team == held.team || owns_config(team)))
      add_shared_application(grants, policy_, held.grant.scope.environment);
  }
  return {.kind = Caller::Kind::user,
          .name = user.name,
          .grants = std::move(grants),
          .token_id = {},
          .application_teams = organization_->application_teams,
          .anonymous_may_read = policy_.anonymous_may_read,
          .shared_application = policy_.shared_application,
          .config_teams = organization_->config_teams,
          .open_applications = organization_->open_applications};
}

CallerPtr UserDirectory::caller_if_valid(const AccessKey& key, Wall now) const {
  return is_valid(key, now) ? std::make_shared<const Caller>(caller_of(key)) : nullptr;
}

CallerPtr UserDirectory::find_by_name(std::string_view name, Wall now) const {
  if (const std::string_view id = key_of_actor(name).id; !id.empty()) {
    const AccessKey* const key = keys_.find(id);
    return key == nullptr ? nullptr : caller_if_valid(*key, now);
  }
  const User* const user = find_user(name);
  if (user == nullptr || user->disabled) return nullptr;
  return std::make_shared<const Caller>(caller_of(*user));
}

std::vector<const AccessKey*> UserDirectory::valid_keys(std::string_view environment, std::string_view application,
                                                        Wall now) const {
  std::vector<const AccessKey*> valid;
  for (const auto& entry :
       std::ranges::equal_range(keys_by_application_, application, {}, &KeyIndex::value_type::first)) {
    const AccessKey& key = *entry.second;
    const bool can_sign = key.role == Role::viewer && is_valid(key, now) && !is_stored_workload_rule(key.secret_hash);
    if (can_sign && (key.environment.empty() || key.environment == environment)) valid.push_back(&key);
  }
  return valid;
}

bool UserDirectory::is_open(std::string_view environment, std::string_view application) const {
  if (!organization_->open_applications) return false;
  const auto at = organization_->open_applications->find(application);
  return at != organization_->open_applications->end() &&
         std::ranges::find(at->second, environment) != at->second.end();
}

std::string_view UserDirectory::application_named(std::string_view name) const {
  const auto alike = std::ranges::equal_range(*applications_, lower_case_name(name), {}, &Names::value_type::first);
  if (alike.empty()) return {};
  const auto same = std::ranges::find(alike, name, &Names::value_type::second);
  return same != alike.end() ? same->second : alike.front().second;
}

const Team* UserDirectory::find_team(std::string_view name) const {
  const auto at = std::ranges::lower_bound(teams(), name, std::less<>(), &Team::name);
  return at == teams().end() || at->name != name ? nullptr : &*at;
}

bool UserDirectory::needs_steps(const std::string& environment, const std::string& application,
                                const std::string& config) const {
  const auto required = organization_->rules.with_steps.find(environment);
  if (required == organization_->rules.with_steps.end()) return false;
  const auto owner = organization_->application_teams->find(application);
  const ConfigTeams* const shared =
      application == policy_.shared_application ? organization_->config_teams.get() : nullptr;
  return std::ranges::any_of(required->second, [&](const std::string& team) {
    if (shared != nullptr && team_with_rules_for(*shared, config) == team) return true;
    return team.empty() || (owner != organization_->application_teams->end() && owner->second == team);
  });
}

const User* UserDirectory::find_user(std::string_view name) const {
  return users_.find(name);
}

}  // namespace cc::identity
