#include "server/service/access/access_keys.h"

#include <algorithm>
#include <chrono>

#include <boost/json/serialize.hpp>

#include "base/crypto/crypto.h"
#include "model/apollo_secret.h"
#include "model/encrypted_content.h"
#include "model/name_validation.h"
#include "server/identity/ip_address.h"
#include "server/identity/token.h"
#include "server/identity/workload_rules.h"
#include "server/identity/workload_token.h"
#include "server/service/access/errors.h"
#include "server/service/access/key_usage.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/cluster/fan_out.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/key_rotation.h"
#include "store/proto/command.pb.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

constexpr std::size_t kMaxAddresses = 100, kMaxKeyApplications = 100, kMaxAccessKeyName = 64;
constexpr std::chrono::days kKeyInUseWindow{7};

bool is_permitted_in_all_scopes(const identity::Caller& caller, Permission permission,
                                const std::vector<AccessScope>& scopes) {
  return std::ranges::all_of(
      scopes, [&](const AccessScope& scope) { return caller.has_permission_in_entire_scope(permission, scope); });
}

// Administrators could grant any permission in these scopes, so their keys need not depend on their own.
bool administers_all(const identity::Caller& caller, const std::vector<AccessScope>& scopes) {
  return is_permitted_in_all_scopes(caller, Permission::manage_users, scopes);
}

bool can_reveal_shared_secrets(const identity::Caller& caller, const std::string& environment) {
  return caller.shared_application.empty() ||
         caller.has_permission_in_entire_scope(Permission::reveal,
                                               {.environment = environment, .application = caller.shared_application});
}

// The role `keys` gives no power over other users' keys, since revoking one stops an application.
bool can_manage_key(const identity::Caller& caller, const AccessKey& key) {
  const std::vector<AccessScope> scopes = access_key_scopes(key);
  return administers_all(caller, scopes) ||
         (key.created_by == caller.name && is_permitted_in_all_scopes(caller, Permission::manage_keys, scopes));
}

// Keys that depend on their creator are revoked or paused with the creator's permissions, so they are never orphaned. A
// workload rule has no secret, but can name the creator's repository or namespace.
bool is_orphaned_key(const identity::UserDirectory& directory, const AccessKey& key, Timestamp now) {
  if (key.requires_creator_permissions()) return false;
  const identity::CallerPtr creator = directory.find_caller_by_name(key.created_by, now);
  if (!creator || !is_permitted_in_all_scopes(*creator, Permission::manage_keys, access_key_scopes(key))) return true;
  return key.can_read_secrets && key.can_read_shared_secrets && !can_reveal_shared_secrets(*creator, key.environment);
}

contract::AccessKeyResponse describe_access_key(const identity::UserDirectory& directory, AccessKey key,
                                                Timestamp last_used, Timestamp now) {
  contract::AccessKeyResponse described{.key = std::move(key)};
  if (last_used != Timestamp{}) described.last_used_at = last_used;
  if (!directory.make_caller_if_valid(described.key, now)) return described;
  described.in_use = now - last_used < kKeyInUseWindow;
  if (is_orphaned_key(directory, described.key, now)) {
    described.replace_reason = "creator_left";
  } else if (is_expiring_soon(described.key.created_at, described.key.expires_at, now)) {
    described.replace_reason = "expires_soon";
  }
  return described;
}

Result<> validate_key_request(const contract::CreateAccessKeyRequest& request, Role role, const SizeLimits& limits,
                              Timestamp now) {
  if (role == Role::emergency) return fail(errors::AccessKeyRoleEmergency{});
  if (role == Role::secrets || role == Role::keys) return fail(errors::AccessKeyRoleOfUsers{.role = to_string(role)});
  if (role != Role::viewer && request.can_read_secrets.value_or(false))
    return fail(errors::AccessKeySecretsNeedViewer{});
  const bool has_scope = !request.applications.empty() || !request.environment.empty() || !request.team.empty();
  if (!has_scope && !is_installation_key_role(role)) return fail(errors::AccessKeyScopeMissing{});
  if (has_scope && is_installation_key_role(role))
    return fail(errors::AccessKeyRoleTakesNoScope{.role = to_string(role)});
  if (role == Role::admin && !request.expires_at && !request.workload) return fail(errors::AdminKeyNeedsLimit{});
  if (request.applications.size() > kMaxKeyApplications) {
    return fail(errors::AccessKeyTooManyApplications{.limit = kMaxKeyApplications});
  }
  for (const std::string& application : request.applications)
    TRYV(validate_new_name(application, "application"));
  if (!request.environment.empty()) TRYV(validate_new_name(request.environment, "environment"));
  if (!request.team.empty()) TRYV(validate_name(request.team, "team"));
  if (!request.name.empty()) TRYV(validate_new_name(request.name, "name of the access key", kMaxAccessKeyName));
  TRYV(validate_text_field(limits, request.description, "description"));
  if (request.allowed_ips.size() > kMaxAddresses)
    return fail(errors::AccessKeyTooManyAddresses{.limit = kMaxAddresses});
  for (const std::string& range : request.allowed_ips)
    TRYV(identity::validate_ip_range(range));
  if (request.expires_at && *request.expires_at <= now) return fail(errors::AccessKeyExpiryInPast{});
  return {};
}

// A key with a rule has no secret.
Result<identity::GeneratedAccessKey> make_workload_key(const ServiceContext& services,
                                                       const WorkloadIdentityRule& rule) {
  const identity::WorkloadVerifier* const verifier = services.user_directory->auth_policy().workload_verifier;
  if (verifier == nullptr || verifier->issuers().empty()) return fail(errors::NoWorkloadIssuers{});
  const auto& issuers = verifier->issuers();
  const auto issuer = std::ranges::find(issuers, rule.issuer, &identity::WorkloadVerifier::Issuer::name);
  if (issuer == issuers.end()) {
    std::vector<std::string> names;
    names.reserve(issuers.size());
    for (const auto& candidate : issuers)
      names.push_back(candidate.name);
    return fail(errors::UnknownWorkloadIssuer{.name = rule.issuer, .names = names});
  }
  TRYV(identity::validate_workload_rule(rule, issuer->owner_claim));
  return identity::GeneratedAccessKey{.id = identity::generate_access_key_id(),
                                      .secret_hash = boost::json::serialize(encode_workload_rule(rule))};
}

// The caller needs all permissions that the key gets.
Result<> authorize_role(ServiceContext& services, const RequestContext& ctx, Role role, bool secrets,
                        const AccessScope& scope) {
  for (const Permission permission : permissions_to_create_access_key(role, secrets)) {
    if (ctx.caller->has_permission_in_entire_scope(permission, scope)) continue;
    TRYV(authorize(services, ctx, permission, AuditAction::key_create, scope.application, scope.environment,
                   scope.application));
    return fail(errors::AccessKeyRoleNotHeld{.role = to_string(role), .scope = ctx.caller->describe_scope(scope)});
  }
  return {};
}

// Returns the caller whose permissions limit the new key. An access key that administers acts for its creator, who is a
// global administrator as long as that key is valid.
Result<identity::CallerPtr> authorize_key_creator(ServiceContext& services, const RequestContext& ctx,
                                                  const contract::CreateAccessKeyRequest& request, Role role,
                                                  const std::vector<AccessScope>& scopes) {
  constexpr AuditAction kAction = AuditAction::key_create;
  const bool is_key = ctx.caller->kind == identity::Caller::Kind::access_key;
  if (is_installation_key_role(role) && ctx.caller->kind != identity::Caller::Kind::anonymous &&
      (is_key || !ctx.caller->has_permission(Permission::manage_users)))
    TRYV(deny(services, ctx, kAction, "", errors::InstallationKeyNeedsPerson{.role = to_string(role)}));
  for (const AccessScope& scope : scopes) {
    if (!is_key && !scope.team.empty() && ctx.caller->has_permission_in_entire_scope(Permission::manage_keys, scope))
      continue;
    TRYV(authorize(services, ctx, Permission::manage_keys, kAction, scope.application, scope.environment,
                   scope.application));
  }
  if (!is_key) return ctx.caller;
  if (!request.workload) TRYV(deny(services, ctx, kAction, "", errors::AccessKeyCreatesNoSecret{}));
  const identity::UserDirectory& directory = *services.user_directory;
  const std::string id(parse_access_key_actor(ctx.caller->name).id);
  const AccessKey* const key = directory.access_keys().find(id);
  identity::CallerPtr creator =
      key == nullptr ? nullptr : directory.find_caller_by_name(key->created_by, services.clock.wall_time());
  if (!creator) return fail(errors::UnknownAccessKey{.id = id});
  return creator;
}

// Returns the key that has this secret already, or null. That confirms a guess, so it is only for administrators.
Result<const AccessKey*> check_apollo_secret(ServiceContext& services, const RequestContext& ctx,
                                             const contract::CreateAccessKeyRequest& request, std::string_view secret) {
  if (request.applications.size() != 1 || request.environment.empty() || request.workload ||
      request.role.value_or(Role::viewer) != Role::viewer)
    return fail(errors::ApolloSecretScope{});
  const std::string& application = request.applications.front();
  TRYV(authorize(services, ctx, Permission::manage_users, AuditAction::key_create, application, request.environment,
                 application));
  if (!is_valid_apollo_secret(secret)) return fail(errors::ApolloSecretInvalid{});
  for (const AccessKey& key : services.user_directory->access_keys()) {
    if (key.environment == request.environment && key.applications == request.applications &&
        constant_time_equals(key.token, secret))
      return &key;
  }
  return nullptr;
}

}  // namespace

Result<Page<AccessKey>> list_access_keys(ServiceContext& services, const RequestContext& ctx, const PageRequest& page) {
  if (!ctx.caller->has_permission_anywhere(Permission::manage_keys) &&
      !ctx.caller->has_permission_anywhere(Permission::inspect))
    TRYV(authorize(services, ctx, Permission::manage_keys, AuditAction::key_list, ""));
  return paginate_by_name(
      services.user_directory->access_keys(), page, [](const AccessKey& key) -> const std::string& { return key.id; },
      [&](const AccessKey& key) {
        return can_manage_key(*ctx.caller, key) ||
               is_permitted_in_all_scopes(*ctx.caller, Permission::inspect, access_key_scopes(key));
      });
}

Task<Result<std::vector<contract::AccessKeyResponse>>> describe_access_keys(ServiceContext& services,
                                                                            const RequestContext& ctx,
                                                                            std::vector<AccessKey> keys) {
  std::vector<std::string> ids;
  ids.reserve(keys.size());
  for (const AccessKey& key : keys)
    ids.push_back(key.id);
  const identity::UserDirectoryPtr directory = services.user_directory;
  const auto query_nodes = [&](const Deadline& deadline) -> Result<std::vector<contract::AccessKeyResponse>> {
    TRY(const std::vector<Timestamp> stored,
        services.queries.with_deadline(deadline).get_access_key_last_used_times(ids));
    FanOut fan_out(services, deadline);
    fan_out.skip_unreachable_nodes();
    const std::vector<Timestamp> recent = query_access_key_last_use_times(fan_out, ids);
    const Timestamp now = services.clock.wall_time();
    std::vector<contract::AccessKeyResponse> described;
    described.reserve(keys.size());
    for (std::size_t i = 0; i < keys.size(); ++i) {
      described.push_back(describe_access_key(*directory, std::move(keys[i]), std::max(stored[i], recent[i]), now));
      described.back().missing_nodes = fan_out.missing_nodes();
    }
    return described;
  };
  co_return co_await run_on_worker(services, ctx, WorkKind::fan_out, query_nodes);
}

Task<Result<contract::CreateAccessKeyResponse>> create_access_key(ServiceContext& services, const RequestContext& ctx,
                                                                  contract::CreateAccessKeyRequest request) {
  const Role role = request.role.value_or(Role::viewer);
  if (request.application) request.applications.push_back(*request.application);
  std::ranges::sort(request.applications);
  request.applications.erase(std::ranges::unique(request.applications).begin(), request.applications.end());
  const std::vector<AccessScope> scopes = access_key_scopes(
      {.applications = request.applications, .environment = request.environment, .team = request.team});
  RequestContext creator = ctx;
  CO_TRY(creator.caller, authorize_key_creator(services, ctx, request, role, scopes));
  CO_TRYV(validate_key_request(request, role, services.limits, services.clock.wall_time()));
  // A node of an earlier release would give such a key all permissions of the role.
  if (is_installation_key_role(role))
    CO_TRYV(require_command_version(services, state::kCommandVersion21, to_string(role)));
  const bool secrets = role == Role::viewer && request.can_read_secrets.value_or(is_permitted_in_all_scopes(
                                                   *creator.caller, Permission::reveal, scopes));
  for (const AccessScope& scope : scopes)
    CO_TRYV(authorize_role(services, creator, role, secrets, scope));
  identity::GeneratedAccessKey generated;
  if (request.workload) {
    CO_TRY(generated, make_workload_key(services, *request.workload));
  } else {
    generated = identity::generate_access_key();
  }
  if (request.apollo_secret) {
    CO_TRY(const AccessKey* const existing, check_apollo_secret(services, ctx, request, *request.apollo_secret));
    if (existing != nullptr)
      co_return contract::CreateAccessKeyResponse{.key = *existing, .token = existing->id, .replayed = true};
    // The hash stays that of a random text: the secret is no bearer token, and is stored only in encrypted form.
    generated.plaintext = *request.apollo_secret;
  }
  log::Command command;
  auto& payload = *command.mutable_create_access_key();
  payload.set_id(generated.id);
  payload.set_secret_hash(generated.secret_hash);
  if (!request.workload) {
    payload.set_encrypted_text(encrypt_credential(
        services, access_key_encryption_context(generated.id, request.environment, role == Role::viewer),
        generated.plaintext));
  }
  payload.set_description(request.description);
  payload.set_name(request.name);
  for (const std::string& application : request.applications)
    payload.add_applications(application);
  payload.set_exclude_secrets(role == Role::viewer && !secrets);
  payload.set_exclude_shared_secrets(secrets && !(request.can_read_shared_secrets.value_or(true) &&
                                                  can_reveal_shared_secrets(*creator.caller, request.environment)));
  payload.set_delegated(!administers_all(*ctx.caller, scopes));
  payload.set_environment(request.environment);
  payload.set_team(request.team);
  if (role != Role::viewer) payload.set_role(std::string(to_string(role)));
  for (const std::string& range : request.allowed_ips)
    payload.add_allowed_ips(range);
  if (request.expires_at) payload.set_expires_ms(request.expires_at->time_since_epoch().count());
  CO_TRY(const log::Outcome outcome, co_await propose(services, ctx, std::move(command)));
  if (ctx.dry_run) co_return contract::CreateAccessKeyResponse{};
  // If the response was lost, the repeated request returns the same key.
  const AccessKey* key = services.user_directory->access_keys().find(outcome.id());
  if (key != nullptr && (request.workload || request.apollo_secret)) {
    co_return contract::CreateAccessKeyResponse{.key = *key, .token = key->id, .replayed = outcome.is_duplicate()};
  }
  if (key == nullptr || key->token.empty()) {
    co_return fail(
        errors::AccessKeyAlreadyShown{.key = ctx.idempotency_key.empty() ? ctx.request_id : ctx.idempotency_key});
  }
  co_return contract::CreateAccessKeyResponse{.key = *key, .token = key->token, .replayed = outcome.is_duplicate()};
}

Task<Result<PutResult<contract::AccessKeyResponse>>> revoke_access_key(ServiceContext& services,
                                                                       const RequestContext& ctx, std::string id) {
  const AccessKey* key = services.user_directory->access_keys().find(id);
  // The denial is the same as for a key that does not exist, and does not name its application.
  if (key == nullptr || !can_manage_key(*ctx.caller, *key)) {
    if (!ctx.caller->has_permission(Permission::manage_keys))
      CO_TRYV(authorize(services, ctx, Permission::manage_users, AuditAction::key_revoke, id));
    co_return fail(errors::UnknownAccessKey{.id = id});
  }
  AccessKey revoked = *key;
  log::Command command;
  command.mutable_revoke_access_key()->set_id(id);
  CO_TRY(const CommitResult result, co_await commit_command(services, ctx, std::move(command)));
  if (ctx.dry_run) {
    std::vector<AccessKey> keys{revoked};
    CO_TRY(std::vector<contract::AccessKeyResponse> described,
           co_await describe_access_keys(services, ctx, std::move(keys)));
    described.front().dependents = result.dependents;
    co_return PutResult<contract::AccessKeyResponse>{.item = std::move(described.front()), .replayed = result.replayed};
  }
  revoked.revoked = true;
  revoked.paused = false;
  co_return PutResult<contract::AccessKeyResponse>{.item = {.key = std::move(revoked), .dependents = result.dependents},
                                                   .replayed = result.replayed};
}

}  // namespace cc::service
