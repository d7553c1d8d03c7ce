#include "server/service/access/ldap_login.h"

#include <algorithm>
#include <new>
#include <utility>

#include "base/text/text.h"
#include "base/text/unicode.h"
#include "server/service/access/errors.h"
#include "server/service/access/login_queue.h"
#include "server/service/access/user_names.h"
#include "server/service/admin_helpers.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/errors.h"
#include "server/service/run_on_worker.h"

namespace cc::service {
namespace {

const User* find_ldap_user(const identity::UserDirectory& users, const ldap::UserEntry& person) {
  const auto it = std::ranges::find(users.users(), person.account_id, &User::external_account);
  return it == users.users().end() ? nullptr : &*it;
}

std::string ldap_display_name(const ldap::UserEntry& person) {
  const std::string& name = person.display_name;
  return validate_text_field(SizeLimits{}, name, "display name") && validate_display_text(name, "display name")
             ? name
             : std::string();
}

// Null if a login would create the user.
Result<const User*> admit_ldap_user(const ServiceContext& services, const ldap::UserEntry& person) {
  if (const User* const user = find_ldap_user(*services.user_directory, person)) {
    if (user->disabled && !user->disabled_by_directory) return fail(errors::SsoUserDisabled{.name = user->name});
    return user;
  }
  if (services.user_directory->find_user(person.name) != nullptr)
    return fail(errors::LdapUserNameTaken{.name = person.name});
  TRYV(validate_new_user_name(person.name, services.user_directory->users()));
  return nullptr;
}

log::PutUser make_ldap_user_creation(const ldap::AuthResult& account) {
  log::PutUser payload;
  payload.set_name(account.user.name);
  payload.set_account(account.user.account_id);
  payload.set_create_only(true);
  payload.set_display_name(ldap_display_name(account.user));
  payload.mutable_groups()->mutable_names()->Add(account.groups.begin(), account.groups.end());
  return payload;
}

// Another login or the leader may change the user concurrently, so this rechecks after each proposal.
Task<Result<std::string>> store_ldap_user(ServiceContext& services, const RequestContext& ctx,
                                          const ldap::AuthResult& account) {
  constexpr int kMaxProposals = 3;
  for (int proposals = 0;; ++proposals) {
    CO_TRY(const User* const user, admit_ldap_user(services, account.user));
    std::optional<log::PutUser> change =
        user != nullptr ? make_ldap_user_update(*user, account) : std::optional(make_ldap_user_creation(account));
    if (!change) co_return user->name;
    if (proposals == kMaxProposals) co_return fail(errors::LdapLoginUnavailable{});
    RequestContext system = with_system_caller(ctx);
    CO_TRY(const FreshnessProof proof, co_await ensure_fresh_state(services, {}, ctx.deadline));
    proof.attach_to(system);
    log::Command command;
    *command.mutable_put_user() = *std::move(change);
    const auto result = co_await commit_command(services, system, std::move(command));
    if (!result && result.error().code != Code::conflict && result.error().code != Code::already_exists)
      co_return fail(result.error());
  }
}

// `target` becomes the name of the person, as soon as the directory has one.
Task<Result<ldap::AuthResult>> verify_ldap_password(ServiceContext& services, const RequestContext& ctx,
                                                    const std::string& name, const std::string& client,
                                                    const std::string& password, std::string& target) {
  // The directory accepts many spellings of a name. All count for the same user.
  std::string lockout_name = services.user_directory->find_user(name) != nullptr ? name : to_unicode_lower(trim(name));
  CO_TRYV(services.lockout.check_not_locked(lockout_name, client));
  const identity::UserDirectoryPtr users = services.user_directory;
  // Not cancelled with the request, because that would make a healthy server look dead.
  const Deadline deadline(services.clock,
                          std::min<SteadyTime>(ctx.deadline, services.clock.now() + services.ldap->timeout()));
  bool bind_attempted = false;
  const auto pre_bind_check = [&](const ldap::UserEntry& person) -> Result<> {
    const User* const user = find_ldap_user(*users, person);
    lockout_name = user != nullptr ? user->name : person.name;
    target = lockout_name.substr(0, services.limits.max_name_bytes);
    TRYV(services.lockout.check_not_locked(lockout_name, client));
    bind_attempted = true;
    return {};
  };
  Result<ldap::AuthResult> found = fail(errors::LdapLoginUnavailable{});
  const auto check = [&] {
    try {
      if (const auto allowed = services.lockout.check_not_locked(lockout_name, client); !allowed) {
        found = fail(allowed.error());
        return false;
      }
      found = services.ldap->authenticate(name, password, deadline, pre_bind_check);
    } catch (const std::bad_alloc&) {
      found = fail(errors::RequestOutOfMemory{});
    }
    // Even without a response, the directory may have counted the attempt.
    if (!found && (bind_attempted || found.error().code == Code::unauthenticated))
      services.lockout.record_failure(lockout_name, client);
    return true;
  };
  LoginQueue::Attempt login{.client_ip = ctx.client_ip,
                            .is_known_login = services.lockout.has_previous_login(lockout_name, client),
                            .memory_bytes = estimate_login_memory_bytes(password),
                            .deadline = deadline,
                            .verify_password = check};
  CO_TRYV(co_await enqueue_and_wait(*services.ldap_login_queue, std::move(login)));
  co_return found;
}

// A stranger learns neither whether a person exists, nor anything about the directory.
Error public_ldap_error(const Error& error) {
  if (error.code == Code::exhausted) return error;
  if (error.code == Code::unavailable || error.code == Code::timeout) return errors::LdapLoginUnavailable{};
  return errors::WrongUserOrPassword{};
}

}  // namespace

bool uses_ldap(const ServiceContext& services, std::string_view user_name) {
  if (services.ldap == nullptr) return false;
  const User* const user = services.user_directory->find_user(user_name);
  return user == nullptr || ldap::is_ldap_account(user->external_account);
}

Task<Result<std::string>> authenticate_ldap_user(ServiceContext& services, const RequestContext& ctx, std::string name,
                                                 std::string client_id, std::string password) {
  std::string target = services.user_directory->find_user(name) != nullptr ? name : "(no such user)";
  const Result<ldap::AuthResult> account =
      co_await verify_ldap_password(services, ctx, name, client_id, password, target);
  Result<std::string> user;
  if (account) {
    user = co_await store_ldap_user(services, ctx, *account);
  } else {
    user = fail(account.error());
  }
  if (!user) {
    record_audit(services, ctx, "anonymous", AuditAction::login, target, &user.error());
    co_return fail(public_ldap_error(user.error()));
  }
  // Only now: a person with the name of a local user must not reset the failures of that user.
  services.lockout.record_success(*user, client_id);
  co_return user;
}

std::optional<log::PutUser> make_ldap_user_update(const User& user, const ldap::AuthResult& auth_result) {
  const std::string display_name = ldap_display_name(auth_result.user);
  if (!user.disabled_by_directory && user.display_name == display_name && user.groups == auth_result.groups)
    return std::nullopt;
  log::PutUser payload;
  payload.set_name(user.name);
  payload.set_expected_account(user.external_account);
  payload.set_confirm(true);
  payload.set_display_name(display_name);
  payload.mutable_groups()->mutable_names()->Add(auth_result.groups.begin(), auth_result.groups.end());
  if (user.disabled_by_directory) payload.set_disabled(false);
  return payload;
}

Task<Result<contract::LdapCheckResponse>> diagnose_ldap(ServiceContext& services, const RequestContext& ctx,
                                                        contract::LdapCheckRequest request) {
  CO_TRYV(authorize(services, ctx, Permission::manage_users, AuditAction::user_read, request.name));
  contract::LdapCheckResponse check;
  if (services.ldap == nullptr) {
    check.steps.push_back({.name = "server", .error = Error(errors::LdapNotSetUp{})});
    co_return check;
  }
  const auto diagnose = [&](const Deadline& deadline) -> Result<ldap::LoginDiagnosis> {
    return services.ldap->diagnose_login(request.name, deadline);
  };
  CO_TRY(const ldap::LoginDiagnosis diagnosis, co_await run_on_worker(services, ctx, WorkKind::ldap, diagnose));
  for (const ldap::LoginDiagnosis::Step& step : diagnosis.steps)
    check.steps.push_back({.name = step.name, .result = step.detail, .error = step.error});
  if (!diagnosis.result) co_return check;
  check.groups = diagnosis.result->groups;
  const ldap::UserEntry& person = diagnosis.result->user;
  Result<const User*> admitted = admit_ldap_user(services, person);
  if (admitted && !uses_ldap(services, request.name)) admitted = fail(errors::LdapUserNameTaken{.name = request.name});
  if (!admitted) {
    check.steps.push_back({.name = "user", .error = admitted.error()});
    co_return check;
  }
  User user = *admitted != nullptr ? **admitted : User{.name = person.name};
  user.groups = check.groups;
  check.steps.push_back({.name = "user", .result = user.name});
  check.grants = services.user_directory->team_memberships().effective_grants(user);
  check.can_log_in = true;
  co_return check;
}

}  // namespace cc::service
