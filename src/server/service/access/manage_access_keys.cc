#include "server/service/access/manage_access_keys.h"

#include <algorithm>
#include <chrono>

#include <boost/json/serialize.hpp>

#include "base/crypto/crypto.h"
#include "model/name_check.h"
#include "model/sealed.h"
#include "server/identity/address.h"
#include "server/identity/token.h"
#include "server/identity/workload_rules.h"
#include "server/identity/workload_token.h"
#include "server/service/access/errors.h"
#include "server/service/access/key_uses.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/cluster/survey.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/key_rotation.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxAddresses = 100, kMaxKeyApplications = 100, kLongestAccessKeyName = 64;
constexpr std::chrono::days kKeyInUseFor{7};

bool may_in_all(const identity::Caller& caller, Permission permission, const std::vector<Scope>& scopes) {
  return std::ranges::all_of(scopes, [&](const Scope& scope) { return caller.may_throughout(permission, scope); });
}

// Administrators could grant any permission in these scopes, so their keys need not depend on their own.
bool administers_all(const identity::Caller& caller, const std::vector<Scope>& scopes) {
  return may_in_all(caller, Permission::manage_users, scopes);
}

// The role keys gives no power over the keys of others: revoking one stops an application.
bool may_manage_key(const identity::Caller& caller, const AccessKey& key) {
  const std::vector<Scope> scopes = scopes_of_key(key.environment, key.applications);
  return administers_all(caller, scopes) ||
         (key.created_by == caller.name && may_in_all(caller, Permission::manage_keys, scopes));
}

// The other keys end or pause with the permissions of their creator. The rule of a workload has no secret, but can name
// a repository or a namespace of the creator.
bool has_lost_creator(const identity::UserDirectory& directory, const AccessKey& key, Wall now) {
  if (key.depends_on_creator()) return false;
  const identity::CallerPtr creator = directory.find_by_name(key.created_by, now);
  return !creator || !may_in_all(*creator, Permission::manage_keys, scopes_of_key(key.environment, key.applications));
}

contract::ShownKey with_use(const identity::UserDirectory& directory, AccessKey key, Wall used, Wall now) {
  contract::ShownKey shown{.key = std::move(key)};
  if (used != Wall{}) shown.last_used = used;
  if (!directory.caller_if_valid(shown.key, now)) return shown;
  shown.in_use = now - used < kKeyInUseFor;
  if (has_lost_creator(directory, shown.key, now)) {
    shown.replace = "creator_left";
  } else if (expires_soon(shown.key.created, shown.key.expires, now)) {
    shown.replace = "expires_soon";
  }
  return shown;
}

Result<> check(const contract::KeyRequest& request, Role role, const Limits& limits, Wall now) {
  if (role == Role::admin) return fail(errors::AccessKeyRoleAdmin{});
  if (role == Role::emergency) return fail(errors::AccessKeyRoleEmergency{});
  if (role == Role::secrets || role == Role::keys || role == Role::auditor)
    return fail(errors::AccessKeyRoleOfUsers{.role = to_string(role)});
  if (role != Role::viewer && request.secrets.value_or(false)) return fail(errors::AccessKeySecretsNeedViewer{});
  if (request.applications.empty() && request.environment.empty()) return fail(errors::AccessKeyScopeMissing{});
  if (request.applications.size() > kMaxKeyApplications) {
    return fail(errors::AccessKeyTooManyApplications{.limit = kMaxKeyApplications});
  }
  for (const std::string& application : request.applications)
    TRYV(check_new_name(application, "application", limits.name));
  if (!request.environment.empty()) TRYV(check_new_name(request.environment, "environment", limits.name));
  if (!request.name.empty()) TRYV(check_new_name(request.name, "name of the access key", kLongestAccessKeyName));
  TRYV(check_text(limits, request.description, "description"));
  if (request.addresses.size() > kMaxAddresses) return fail(errors::AccessKeyTooManyAddresses{.limit = kMaxAddresses});
  for (const std::string& range : request.addresses)
    TRYV(identity::check_address_range(range));
  if (request.expires && *request.expires <= now) return fail(errors::AccessKeyExpiryInPast{});
  return {};
}

// A key with a rule has no secret.
Result<identity::NewAccessKey> make_workload_key(const Context& context, const WorkloadRule& rule) {
  const identity::WorkloadVerifier* const verifier = context.directory->policy().workloads;
  if (verifier == nullptr || verifier->issuers().empty()) return fail(errors::NoWorkloadIssuers{});
  const auto& issuers = verifier->issuers();
  const auto issuer = std::ranges::find(issuers, rule.issuer, &identity::WorkloadVerifier::Issuer::name);
  if (issuer == issuers.end()) {
    std::vector<std::string> names;
    names.reserve(issuers.size());
    for (const auto& each : issuers)
      names.push_back(each.name);
    return fail(errors::UnknownWorkloadIssuer{.name = rule.issuer, .names = names});
  }
  TRYV(identity::check_workload_rule(rule, issuer->owner_claim));
  return identity::NewAccessKey{.id = identity::make_access_key_id(),
                                .secret_hash = boost::json::serialize(stored_form(rule))};
}

// The caller needs all permissions that the key gets.
Result<> authorize_role(Context& context, const Call& call, Role role, bool secrets, const Scope& scope) {
  for (const Permission permission : permissions_to_create_key(role, secrets)) {
    if (call.caller->may_throughout(permission, scope)) continue;
    TRYV(authorize(context, call, permission, AuditAction::key_create, scope.application, scope.environment,
                   scope.application));
    return fail(errors::AccessKeyRoleNotHeld{.role = to_string(role), .scope = call.caller->phrase_of(scope)});
  }
  return {};
}

// Returns the key that has this secret already, or null. That confirms a guess, so it is only for administrators.
Result<const AccessKey*> check_apollo_secret(Context& context, const Call& call, const contract::KeyRequest& request,
                                             std::string_view secret) {
  if (request.applications.size() != 1 || request.environment.empty() || request.workload ||
      request.role.value_or(Role::viewer) != Role::viewer)
    return fail(errors::ApolloSecretScope{});
  const std::string& application = request.applications.front();
  TRYV(authorize(context, call, Permission::manage_users, AuditAction::key_create, application, request.environment,
                 application));
  if (secret.size() < 16 || secret.size() > 128 ||
      !std::ranges::all_of(secret, [](char c) { return c > ' ' && c <= '~'; }))
    return fail(errors::ApolloSecretInvalid{});
  for (const AccessKey& key : context.directory->keys()) {
    if (key.environment == request.environment && key.applications == request.applications &&
        equal_in_constant_time(key.text, secret))
      return &key;
  }
  return nullptr;
}

}  // namespace

Result<Page<AccessKey>> list_keys(Context& context, const Call& call, const PageRequest& page) {
  if (!call.caller->may_somewhere(Permission::manage_keys) && !call.caller->may_somewhere(Permission::inspect))
    TRYV(authorize(context, call, Permission::manage_keys, AuditAction::key_list, ""));
  return page_by_name(
      context.directory->keys(), page, [](const AccessKey& key) -> const std::string& { return key.id; },
      [&](const AccessKey& key) {
        return may_manage_key(*call.caller, key) ||
               may_in_all(*call.caller, Permission::inspect, scopes_of_key(key.environment, key.applications));
      });
}

Task<Result<std::vector<contract::ShownKey>>> show_keys(Context& context, const Call& call,
                                                        std::vector<AccessKey> keys) {
  std::vector<std::string> ids;
  ids.reserve(keys.size());
  for (const AccessKey& key : keys)
    ids.push_back(key.id);
  const identity::UserDirectoryPtr directory = context.directory;
  const auto ask_nodes = [&](const Deadline& until) -> Result<std::vector<contract::ShownKey>> {
    TRY(const std::vector<Wall> stored, context.queries.until(until).last_key_uses(ids));
    Survey survey(context, until);
    survey.give_up_unreachable();
    const std::vector<Wall> noted = survey_key_uses(survey, ids);
    const Wall now = context.clock.wall();
    std::vector<contract::ShownKey> shown;
    shown.reserve(keys.size());
    for (std::size_t i = 0; i < keys.size(); ++i) {
      shown.push_back(with_use(*directory, std::move(keys[i]), std::max(stored[i], noted[i]), now));
      shown.back().missing_nodes = survey.missing();
    }
    return shown;
  };
  co_return co_await on_worker(context, call, Work::survey, ask_nodes);
}

Task<Result<contract::CreatedKey>> create_key(Context& context, const Call& call, contract::KeyRequest request) {
  const Role role = request.role.value_or(Role::viewer);
  if (request.application) request.applications.push_back(*request.application);
  std::ranges::sort(request.applications);
  request.applications.erase(std::ranges::unique(request.applications).begin(), request.applications.end());
  const std::vector<Scope> scopes = scopes_of_key(request.environment, request.applications);
  for (const Scope& scope : scopes) {
    CO_TRYV(authorize(context, call, Permission::manage_keys, AuditAction::key_create, scope.application,
                      scope.environment, scope.application));
  }
  CO_TRYV(check(request, role, context.limits, context.clock.wall()));
  const bool secrets =
      role == Role::viewer && request.secrets.value_or(may_in_all(*call.caller, Permission::reveal, scopes));
  for (const Scope& scope : scopes)
    CO_TRYV(authorize_role(context, call, role, secrets, scope));
  identity::NewAccessKey made;
  if (request.workload) {
    CO_TRY(made, make_workload_key(context, *request.workload));
  } else {
    made = identity::make_access_key();
  }
  if (request.apollo_secret) {
    CO_TRY(const AccessKey* const known, check_apollo_secret(context, call, request, *request.apollo_secret));
    if (known != nullptr) co_return contract::CreatedKey{.key = *known, .text = known->id, .repeated = true};
    // The hash stays that of a random text: the secret is no bearer token, and is stored only in encrypted form.
    made.text = *request.apollo_secret;
  }
  log::Command command;
  auto& what = *command.mutable_create_access_key();
  what.set_id(made.id);
  what.set_secret_hash(made.secret_hash);
  if (!request.workload) {
    what.set_sealed(
        seal_credential(context, place_of_access_key(made.id, request.environment, role == Role::viewer), made.text));
  }
  what.set_description(request.description);
  what.set_name(request.name);
  for (const std::string& application : request.applications)
    what.add_applications(application);
  what.set_without_secrets(role == Role::viewer && !secrets);
  what.set_delegated(!administers_all(*call.caller, scopes));
  what.set_environment(request.environment);
  if (role != Role::viewer) what.set_role(std::string(to_string(role)));
  for (const std::string& range : request.addresses)
    what.add_addresses(range);
  if (request.expires) what.set_expires_ms(request.expires->time_since_epoch().count());
  CO_TRY(const log::Outcome outcome, co_await propose(context, call, std::move(command)));
  if (call.dry_run) co_return contract::CreatedKey{};
  // If the response was lost, the repeated request returns the same key.
  const AccessKey* key = context.directory->keys().find(outcome.id());
  if (key != nullptr && (request.workload || request.apollo_secret)) {
    co_return contract::CreatedKey{.key = *key, .text = key->id, .repeated = outcome.repeated_request()};
  }
  if (key == nullptr || key->text.empty()) {
    co_return fail(
        errors::AccessKeyAlreadyShown{.key = call.idempotency_key.empty() ? call.request_id : call.idempotency_key});
  }
  co_return contract::CreatedKey{.key = *key, .text = key->text, .repeated = outcome.repeated_request()};
}

Task<Result<PutResult<contract::ShownKey>>> revoke_key(Context& context, const Call& call, std::string id) {
  const AccessKey* key = context.directory->keys().find(id);
  // The refusal is the same as for a key that does not exist, and does not name its application.
  if (key == nullptr || !may_manage_key(*call.caller, *key)) {
    CO_TRYV(authorize(context, call, Permission::manage_keys, AuditAction::key_revoke, id));
    co_return fail(errors::UnknownAccessKey{.id = id});
  }
  AccessKey revoked = *key;
  log::Command command;
  command.mutable_revoke_access_key()->set_id(id);
  CO_TRY(const CommitResult done, co_await propose_done(context, call, std::move(command)));
  if (call.dry_run) {
    std::vector<AccessKey> one{revoked};
    CO_TRY(std::vector<contract::ShownKey> shown, co_await show_keys(context, call, std::move(one)));
    shown.front().dependents = done.dependents;
    co_return PutResult<contract::ShownKey>{.item = std::move(shown.front()), .repeated = done.repeated};
  }
  revoked.revoked = true;
  revoked.paused = false;
  co_return PutResult<contract::ShownKey>{.item = {.key = std::move(revoked), .dependents = done.dependents},
                                          .repeated = done.repeated};
}

}  // namespace cc::service
