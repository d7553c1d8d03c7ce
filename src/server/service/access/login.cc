#include "server/service/access/login.h"

#include <algorithm>
#include <new>
#include <stop_token>

#include "base/crypto/crypto.h"
#include "base/crypto/signature.h"
#include "model/encrypted_content.h"
#include "server/identity/device_token.h"
#include "server/identity/login_code.h"
#include "server/identity/password.h"
#include "server/identity/password_checker.h"
#include "server/identity/token.h"
#include "server/service/access/errors.h"
#include "server/service/access/ldap_login.h"
#include "server/service/access/login_queue.h"
#include "server/service/access/users.h"
#include "server/service/admin_helpers.h"
#include "server/service/audit/audit_writer.h"
#include "server/service/authorization.h"
#include "server/service/errors.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/key_rotation.h"
#include "store/proto/command.pb.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

// How long a login waits at a node that may be behind.
constexpr std::chrono::seconds kLoginCatchUpTimeout{2};

// How long a password that was reset on the machine of a node works while local passwords are off.
constexpr std::chrono::hours kEmergencyPasswordTtl{1};

// Checks a password when it is the caller's turn. `client`: the address or device for which wrong passwords are
// counted.
Task<Result<bool>> verify_login_password(ServiceContext& services, const RequestContext& ctx, std::string user,
                                         std::string client, std::string hash, std::string password) {
  using Outcome = identity::PasswordChecker::Outcome;
  CO_TRYV(services.lockout.check_not_locked(user, client));  // a locked-out caller takes no queue slot
  std::stop_source stop;
  auto cancelled = (co_await asio::this_coro::cancellation_state).slot();
  if (cancelled.is_connected()) cancelled.assign([stop](auto) mutable { stop.request_stop(); });
  Result<Outcome> outcome = Outcome::incorrect;
  const auto check = [&] {
    try {
      outcome = services.password_checker.check(user, client, hash, password);
    } catch (const std::bad_alloc&) {
      outcome = fail(errors::RequestOutOfMemory{});
    }
    return outcome && *outcome != Outcome::correct_cached;
  };
  LoginQueue::Attempt login{.client_ip = ctx.client_ip,
                            .is_known_login = services.lockout.has_previous_login(user, client),
                            .memory_bytes = estimate_login_memory_bytes(password),
                            .deadline = Deadline(services.clock, ctx.deadline, stop.get_token()),
                            .verify_password = check};
  CO_TRYV(co_await enqueue_and_wait(services.login_queue, std::move(login)));
  if (!outcome) co_return fail(std::move(outcome).error());
  co_return *outcome != Outcome::incorrect;
}

// "" if the user cannot log in.
std::string active_password_hash(const ServiceContext& services, std::string_view user) {
  const User* found = services.user_directory->find_user(user);
  if (found == nullptr || found->disabled) return {};
  const bool is_emergency =
      std::chrono::abs(services.clock.wall_time() - found->password_reset_at) < kEmergencyPasswordTtl;
  return services.allow_local_passwords || is_emergency ? found->password_hash : std::string();
}

// The same for each user, so that it does not show whose password was reset.
Error wrong_password_error(const ServiceContext& services) {
  if (services.allow_local_passwords || services.has_ldap) return errors::WrongUserOrPassword{};
  return Error(errors::WrongUserOrPassword{}).with_advice(errors::AdviceLocalPasswordsOff{});
}

// Returns `user` if the password is its stored one.
Task<Result<std::string>> authenticate_local_user(ServiceContext& services, const RequestContext& ctx, std::string user,
                                                  std::string client, std::string password) {
  const std::string target = services.user_directory->find_user(user) != nullptr ? user : "(no such user)";
  const std::string hash = active_password_hash(services, user);
  auto verified = co_await verify_login_password(services, ctx, user, std::move(client), hash, std::move(password));
  if (verified && *verified && active_password_hash(services, user) != hash)
    verified = false;  // the password was changed meanwhile
  if (verified && !*verified) verified = fail(wrong_password_error(services));
  if (verified) co_return user;
  record_audit(services, ctx, "anonymous", AuditAction::login, target, &verified.error());
  co_return fail(std::move(verified).error());
}

// requires: the user is in the directory.
contract::LoginResponse make_token(const ServiceContext& services, const std::string& user, std::string token_id,
                                   Timestamp renewable_until) {
  const Timestamp now = services.clock.wall_time();
  const identity::TokenClaims claims{.user = user,
                                     .token_id = std::move(token_id),
                                     .token_epoch = services.user_directory->find_user(user)->token_epoch,
                                     .issued_at = now,
                                     .expires_at = std::min<Timestamp>(now + services.token_lifetime, renewable_until),
                                     .renewable_until = renewable_until};
  return {.token = identity::issue_token(claims, services.jwt_secret), .expires_at = claims.expires_at, .user = user};
}

}  // namespace

Task<Result<contract::LoginResponse>> log_in(ServiceContext& services, const RequestContext& ctx, std::string username,
                                             std::string password, std::string device_token) {
  // A voter that is cut off must still let its applications log in. That is safe: a token that was issued for an old
  // password, or to a user who was disabled, is invalid at each node that has the change.
  static_cast<void>(co_await ensure_fresh_state(
      services, {}, std::min<SteadyTime>(ctx.deadline, services.clock.now() + kLoginCatchUpTimeout)));
  auto device = identity::verify_device_token(device_token, username, services.jwt_secret);
  const bool keeps_device_token = device.has_value();
  if (!device) device = identity::verify_device_token(device_token, username, services.previous_jwt_secret);
  if (device) services.lockout.record_previous_login(username, *device);
  // Names longer than the limit are cut, because no user can have such a name.
  username.resize(std::min(username.size(), services.limits.max_name_bytes + 1));
  const auto authenticate = uses_ldap(services, username) ? authenticate_ldap_user : authenticate_local_user;
  CO_TRY(const std::string name,
         co_await authenticate(services, ctx, username, device.value_or(ctx.client_ip), std::move(password)));
  contract::LoginResponse login =
      issue_login_token(services, ctx, name, identity::kMaxSessionToTokenTtlRatio * services.token_lifetime);
  login.device_token = keeps_device_token && name == username ? std::move(device_token)
                                                              : identity::make_device_token(name, services.jwt_secret);
  co_return login;
}

Task<Result<contract::LoginResponse>> log_in_with_code(ServiceContext& services, const RequestContext& ctx,
                                                       std::string code, std::string code_verifier) {
  auto login_code = identity::verify_login_code(code, code_verifier, services.jwt_secret, services.clock.wall_time());
  if (!login_code)
    login_code =
        identity::verify_login_code(code, code_verifier, services.previous_jwt_secret, services.clock.wall_time());
  if (login_code) {  // another node may just have created the user
    static_cast<void>(co_await ensure_fresh_state(
        services, {}, std::min<SteadyTime>(ctx.deadline, services.clock.now() + kLoginCatchUpTimeout)));
  }
  const User* const user = login_code ? services.user_directory->find_user(login_code->user) : nullptr;
  if (user == nullptr || user->disabled || user->token_epoch != login_code->token_epoch) {
    Error rejection = errors::LoginCodeInvalid{};
    record_audit(services, ctx, "anonymous", AuditAction::login, "(single sign-on)", &rejection);
    co_return fail(std::move(rejection));
  }
  record_audit(services, ctx, login_code->user, AuditAction::login, login_code->user);
  // No node stores codes. With this id and end, one logout ends all tokens of the code, and none lasts longer.
  co_return make_token(services, login_code->user, sha256_hex(code).substr(0, 26),
                       login_code->issued_at + services.token_lifetime);
}

contract::LoginResponse issue_login_token(ServiceContext& services, const RequestContext& ctx,
                                          const std::string& username, std::chrono::milliseconds max_lifetime) {
  record_audit(services, ctx, username, AuditAction::login, username);
  return make_token(services, username, random_id(), services.clock.wall_time() + max_lifetime);
}

Result<contract::LoginResponse> renew_login(ServiceContext& services, const RequestContext& ctx) {
  TRYV(require_login(services, ctx, AuditAction::login_renew));
  if (ctx.caller->token_id.empty()) return fail(errors::AccessKeyNotRenewable{});
  // The previous secret may be stolen. Its tokens must end with it.
  if (ctx.caller->token_public_key != derive_public_key(services.jwt_secret))
    return fail(errors::TokenOfPreviousSecretNotRenewable{});
  // The login may be from a password that no longer works.
  const bool is_extended =
      services.allow_local_passwords || services.user_directory->find_user(ctx.caller->name)->password_hash.empty();
  return make_token(services, ctx.caller->name, ctx.caller->token_id,
                    is_extended ? ctx.caller->renewable_until : ctx.caller->expires_at);
}

Result<> require_login(ServiceContext& services, const RequestContext& ctx, AuditAction action) {
  if (ctx.caller->kind != identity::Caller::Kind::anonymous) return {};
  Error error = errors::NotLoggedIn{};
  record_audit(services, ctx, "anonymous", action, "", &error);
  return fail(std::move(error));
}

Task<Result<CommitResult>> log_out(ServiceContext& services, const RequestContext& ctx) {
  CO_TRYV(require_login(services, ctx, AuditAction::logout));
  if (ctx.caller->token_id.empty()) {
    co_return fail(errors::AccessKeyCannotLogOut{});
  }
  log::Command command;
  auto& payload = *command.mutable_revoke_token();
  payload.set_token_id(ctx.caller->token_id);
  // A renewed token with the same id may be valid for longer than this one.
  const Timestamp revoked_until =
      std::max(ctx.caller->expires_at, services.clock.wall_time() + services.token_lifetime);
  payload.set_expires_ms(revoked_until.time_since_epoch().count());
  payload.set_user(ctx.caller->name);
  co_return co_await commit_command(services, ctx, std::move(command));
}

Task<Result<CommitResult>> set_password(ServiceContext& services, const RequestContext& ctx, std::string username,
                                        std::string password, std::optional<std::string> current_password) {
  const bool is_self = ctx.caller->kind == identity::Caller::Kind::user && ctx.caller->name == username;
  if (is_self && !current_password) co_return fail(errors::CurrentPasswordMissing{});
  if (!is_self) CO_TRYV(authorize_account_management(services, ctx, AuditAction::user_password, username));
  if (!services.allow_local_passwords) co_return fail(errors::LocalPasswordsOff{});
  const User* found = services.user_directory->find_user(username);
  if (found == nullptr) co_return fail(errors::UserNotFound{.name = username});
  if (uses_ldap(services, username)) co_return fail(errors::PasswordIsInLdap{.name = username});
  CO_TRYV(identity::validate_password_strength(password, username));
  log::Command command;
  log::SetPassword& payload = *command.mutable_set_password();
  payload.set_name(username);
  if (is_self) {
    payload.set_epoch(found->token_epoch);
    const std::string hash = active_password_hash(services, username);
    auto verified =
        co_await verify_login_password(services, ctx, username, ctx.client_ip, hash, *std::move(current_password));
    if (verified && !*verified) verified = fail(errors::WrongCurrentPassword{});
    if (!verified) {
      record_audit(services, ctx, username, AuditAction::user_password, username, &verified.error());
      co_return fail(std::move(verified).error());
    }
  }
  CO_TRY(*payload.mutable_password_hash(),
         co_await run_on_worker(services, ctx, WorkKind::password_hash,
                                [&](const Deadline&) { return identity::hash_password(password); }));
  payload.set_password_hash(
      encrypt_credential(services, password_encryption_context(username), payload.password_hash()));
  // The caller's token may have been revoked while the password was hashed.
  if (ctx.session) CO_TRYV(ctx.session->resolve_caller(services.user_directory, services.clock.wall_time()));
  co_return co_await commit_command(services, ctx, std::move(command));
}

}  // namespace cc::service
