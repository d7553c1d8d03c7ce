#include "server/service/access/login.h"

#include <algorithm>
#include <new>
#include <stop_token>

#include "base/crypto/crypto.h"
#include "base/crypto/signature.h"
#include "model/sealed.h"
#include "server/identity/device_token.h"
#include "server/identity/login_code.h"
#include "server/identity/password.h"
#include "server/identity/password_checker.h"
#include "server/identity/token.h"
#include "server/service/access/errors.h"
#include "server/service/access/ldap_login.h"
#include "server/service/access/login_queue.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/cluster/audit_writer.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/key_rotation.h"
#include "store/proto/command.pb.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

// How long a login waits at a node that may be behind.
constexpr std::chrono::seconds kLoginCatchesUp{2};

// How long a password that was reset on the machine of a node works while local passwords are off.
constexpr std::chrono::hours kEmergencyPassword{1};

// Checks a password when it is the caller's turn. `from`: the address or device for which wrong passwords are counted.
Task<Result<bool>> verify(Context& context, const Call& call, std::string user, std::string from, std::string hash,
                          std::string password) {
  using Outcome = identity::PasswordChecker::Outcome;
  CO_TRYV(context.lockout.check(user, from));  // a locked caller gets no place in the queue
  std::stop_source stop;
  auto cancelled = (co_await asio::this_coro::cancellation_state).slot();
  if (cancelled.is_connected()) cancelled.assign([stop](auto) mutable { stop.request_stop(); });
  Result<Outcome> outcome = Outcome::wrong;
  const auto check = [&] {
    try {
      outcome = context.passwords.check(user, from, hash, password);
    } catch (const std::bad_alloc&) {
      outcome = fail(out_of_memory());
    }
    return outcome && *outcome != Outcome::remembered;
  };
  LoginQueue::Login login{.address = call.address,
                          .is_known = context.lockout.is_known(user, from),
                          .bytes = bytes_of_login(password),
                          .deadline = Deadline(context.clock, call.deadline, stop.get_token()),
                          .check = check,
                          .done = {}};
  CO_TRYV(co_await await_turn(context.logins, std::move(login)));
  if (!outcome) co_return fail(std::move(outcome).error());
  co_return *outcome != Outcome::wrong;
}

// "" if the user cannot log in.
std::string hash_of(const Context& context, std::string_view user) {
  const User* found = context.directory->find_user(user);
  if (found == nullptr || found->disabled) return {};
  const bool is_emergency = std::chrono::abs(context.clock.wall() - found->password_reset) < kEmergencyPassword;
  return context.local_passwords || is_emergency ? found->password_hash : std::string();
}

// The same for each user, so that it does not show whose password was reset.
Error wrong_password(const Context& context) {
  if (context.local_passwords || context.has_ldap) return errors::WrongUserOrPassword{};
  return Error(errors::WrongUserOrPassword{}).with_advice(errors::AdviceLocalPasswordsOff{});
}

// Returns `user` if the password is its stored one.
Task<Result<std::string>> local_user_of(Context& context, const Call& call, std::string user, std::string from,
                                        std::string password) {
  const std::string target = context.directory->find_user(user) != nullptr ? user : "(no such user)";
  const std::string hash = hash_of(context, user);
  auto right = co_await verify(context, call, user, std::move(from), hash, std::move(password));
  if (right && *right && hash_of(context, user) != hash) right = false;  // the password was changed meanwhile
  if (right && !*right) right = fail(wrong_password(context));
  if (right) co_return user;
  record_audit(context, call, "anonymous", AuditAction::login, target, &right.error());
  co_return fail(std::move(right).error());
}

// requires: the user is in the directory.
contract::Token issue(const Context& context, const std::string& user, std::string token_id, Wall renewable_until) {
  const Wall now = context.clock.wall();
  const identity::Claims claims{.user = user,
                                .token_id = std::move(token_id),
                                .epoch = context.directory->find_user(user)->token_epoch,
                                .issued = now,
                                .expires = std::min<Wall>(now + context.jwt_expiration, renewable_until),
                                .renewable_until = renewable_until};
  return {.token = identity::issue_token(claims, context.jwt_secret),
          .expires = claims.expires,
          .user = user,
          .device_token = {}};
}

}  // namespace

Task<Result<contract::Token>> log_in(Context& context, const Call& call, std::string user, std::string password,
                                     std::string device_token) {
  // A voter that is cut off must still let its applications log in. That is safe: a token that was issued for an old
  // password, or to a user who was disabled, is invalid at each node that has the change.
  static_cast<void>(
      co_await await_current(context, {}, std::min<Mono>(call.deadline, context.clock.now() + kLoginCatchesUp)));
  auto device = identity::device_of(device_token, user, context.jwt_secret);
  const bool keeps_device_token = device.has_value();
  if (!device) device = identity::device_of(device_token, user, context.previous_jwt_secret);
  if (device) context.lockout.mark_known(user, *device);
  // Names longer than the limit are cut, because no user can have such a name.
  user.resize(std::min(user.size(), context.limits.name + 1));
  const auto authenticate = is_for_ldap(context, user) ? user_of_ldap : local_user_of;
  CO_TRY(const std::string name,
         co_await authenticate(context, call, user, device.value_or(call.address), std::move(password)));
  contract::Token login = begin_login(context, call, name, identity::kTokenLifetimesOfALogin * context.jwt_expiration);
  login.device_token = keeps_device_token && name == user ? std::move(device_token)
                                                          : identity::make_device_token(name, context.jwt_secret);
  co_return login;
}

Task<Result<contract::Token>> log_in_with_code(Context& context, const Call& call, std::string code,
                                               std::string verifier) {
  auto given = identity::verify_login_code(code, verifier, context.jwt_secret, context.clock.wall());
  if (!given) given = identity::verify_login_code(code, verifier, context.previous_jwt_secret, context.clock.wall());
  if (given) {  // another node may just have created the user
    static_cast<void>(
        co_await await_current(context, {}, std::min<Mono>(call.deadline, context.clock.now() + kLoginCatchesUp)));
  }
  const User* const user = given ? context.directory->find_user(given->user) : nullptr;
  if (user == nullptr || user->disabled || user->token_epoch != given->epoch) {
    Error refusal = errors::LoginCodeInvalid{};
    record_audit(context, call, "anonymous", AuditAction::login, "(single sign-on)", &refusal);
    co_return fail(std::move(refusal));
  }
  record_audit(context, call, given->user, AuditAction::login, given->user);
  // No node stores codes. With this id and end, one logout ends all tokens of the code, and none lasts longer.
  co_return issue(context, given->user, sha256_hex(code).substr(0, 26), given->issued + context.jwt_expiration);
}

contract::Token begin_login(Context& context, const Call& call, const std::string& user,
                            std::chrono::milliseconds longest) {
  record_audit(context, call, user, AuditAction::login, user);
  return issue(context, user, random_id(), context.clock.wall() + longest);
}

Result<contract::Token> renew_login(Context& context, const Call& call) {
  TRYV(require_login(context, call, AuditAction::login_renew));
  if (call.caller->token_id.empty()) return fail(errors::AccessKeyNotRenewable{});
  // The previous secret may be stolen. Its tokens must end with it.
  if (call.caller->token_key != public_key_of_secret(context.jwt_secret))
    return fail(errors::TokenOfPreviousSecretNotRenewable{});
  // The login may be from a password that no longer works.
  const bool is_extended =
      context.local_passwords || context.directory->find_user(call.caller->name)->password_hash.empty();
  return issue(context, call.caller->name, call.caller->token_id,
               is_extended ? call.caller->renewable_until : call.caller->expires);
}

Result<> require_login(Context& context, const Call& call, AuditAction action) {
  if (call.caller->kind != identity::Caller::Kind::anonymous) return {};
  Error error = errors::NotLoggedIn{};
  record_audit(context, call, "anonymous", action, "", &error);
  return fail(std::move(error));
}

Task<Result<CommitResult>> log_out(Context& context, const Call& call) {
  CO_TRYV(require_login(context, call, AuditAction::logout));
  if (call.caller->token_id.empty()) {
    co_return fail(errors::AccessKeyCannotLogOut{});
  }
  log::Command command;
  auto& what = *command.mutable_revoke_token();
  what.set_token_id(call.caller->token_id);
  // A renewed token with the same id may be valid for longer than this one.
  const Wall last = std::max(call.caller->expires, context.clock.wall() + context.jwt_expiration);
  what.set_expires_ms(last.time_since_epoch().count());
  what.set_user(call.caller->name);
  co_return co_await propose_done(context, call, std::move(command));
}

Task<Result<CommitResult>> set_password(Context& context, const Call& call, std::string user, std::string password,
                                        std::optional<std::string> current) {
  const bool oneself = call.caller->kind == identity::Caller::Kind::user && call.caller->name == user;
  if (oneself && !current) co_return fail(errors::CurrentPasswordMissing{});
  if (!oneself) CO_TRYV(authorize(context, call, Permission::manage_users, AuditAction::user_password, user));
  if (!context.local_passwords) co_return fail(errors::LocalPasswordsOff{});
  const User* found = context.directory->find_user(user);
  if (found == nullptr) co_return fail(errors::UserNotFound{.name = user});
  if (is_for_ldap(context, user)) co_return fail(errors::PasswordIsInLdap{.name = user});
  CO_TRYV(identity::check_password(password, user));
  log::Command command;
  log::SetPassword& setting = *command.mutable_set_password();
  setting.set_name(user);
  if (oneself) {
    setting.set_epoch(found->token_epoch);
    const std::string hash = hash_of(context, user);
    auto right = co_await verify(context, call, user, call.address, hash, *std::move(current));
    if (right && !*right) right = fail(errors::WrongCurrentPassword{});
    if (!right) {
      record_audit(context, call, user, AuditAction::user_password, user, &right.error());
      co_return fail(std::move(right).error());
    }
  }
  CO_TRY(*setting.mutable_password_hash(), co_await on_worker(context, call, Work::password, [&](const Deadline&) {
    return identity::hash_password(password);
  }));
  setting.set_password_hash(seal_credential(context, place_of_password(user), setting.password_hash()));
  // The caller's token may have been revoked while the password was hashed.
  if (call.session) CO_TRYV(call.session->caller(context.directory, context.clock.wall()));
  co_return co_await propose_done(context, call, std::move(command));
}

}  // namespace cc::service
