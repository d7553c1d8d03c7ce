#include "server/service/access/login.h"

#include <algorithm>

#include "base/crypto/crypto.h"
#include "server/identity/device_token.h"
#include "server/identity/password.h"
#include "server/identity/token.h"
#include "server/service/access/errors.h"
#include "server/service/admin_helpers.h"
#include "server/service/authorization.h"
#include "server/service/cluster/audit_writer.h"
#include "server/service/on_worker.h"
#include "store/proto/command.pb.h"
#include "store/state/errors.h"

namespace cc::service {
namespace {

// A login with a password ends after this many times the lifetime of a token, so that a stolen token ends, too.
constexpr int kTokenLifetimesOfALogin = 7;

// Verifies a password on a worker thread. The lockout is checked twice: before queuing, so that a locked caller does
// not use a place in the queue, and again directly before the work, so that the number of concurrent attempts is
// limited to the number of workers. `from`: the address or device for which wrong passwords are counted.
Task<Result<bool>> verify(Context& context, const Call& call, std::string user, std::string from, std::string hash,
                          std::string password) {
  CO_TRY(auto place, context.lockout.acquire_slot(user, from));
  co_return co_await on_worker(context, call, Work::password, [&](const Deadline&) -> Result<bool> {
    TRYV(place.begin());
    TRYV(context.lockout.check(user, from));
    const bool right = identity::verify_password(hash, password);
    if (right) {
      context.lockout.succeeded(user, from);
    } else {
      context.lockout.failed(user, from);
    }
    return right;
  });
}

// "" if the user cannot log in.
std::string hash_of(const Context& context, std::string_view user) {
  const User* found = context.directory->find_user(user);
  return found == nullptr || found->disabled ? std::string() : found->password_hash;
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
  const std::string target = context.directory->find_user(user) != nullptr ? user : "(no such user)";
  const std::string hash = hash_of(context, user);
  auto device = identity::device_of(device_token, user, context.jwt_secret);
  const bool keeps_device_token = device.has_value();
  if (!device) device = identity::device_of(device_token, user, context.previous_jwt_secret);
  if (device) context.lockout.mark_known(user, *device);
  // Names longer than the limit are cut, because no user can have such a name.
  auto right = co_await verify(context, call, user.substr(0, context.limits.name + 1), device.value_or(call.address),
                               hash, std::move(password));
  if (right && *right && hash_of(context, user) != hash) right = false;  // the password was changed meanwhile
  if (right && !*right) right = fail(errors::WrongUserOrPassword{});
  if (!right) {
    record_audit(context, call, "anonymous", "login", target, &right.error());
    co_return fail(std::move(right).error());
  }
  contract::Token login = begin_login(context, call, user, kTokenLifetimesOfALogin * context.jwt_expiration);
  login.device_token =
      keeps_device_token ? std::move(device_token) : identity::make_device_token(user, context.jwt_secret);
  co_return login;
}

contract::Token begin_login(Context& context, const Call& call, const std::string& user,
                            std::chrono::milliseconds longest) {
  record_audit(context, call, user, "login", user);
  return issue(context, user, random_id(), context.clock.wall() + longest);
}

Result<contract::Token> renew_login(Context& context, const Call& call) {
  TRYV(require_login(context, call, "login.renew"));
  if (call.caller->token_id.empty()) return fail(errors::AccessKeyNotRenewable{});
  return issue(context, call.caller->name, call.caller->token_id, call.caller->renewable_until);
}

Result<> require_login(Context& context, const Call& call, std::string_view action) {
  if (call.caller->kind != identity::Caller::Kind::anonymous) return {};
  Error error = errors::NotLoggedIn{};
  record_audit(context, call, "anonymous", action, "", &error);
  return fail(std::move(error));
}

Task<Result<CommitResult>> log_out(Context& context, const Call& call) {
  CO_TRYV(require_login(context, call, "logout"));
  if (call.caller->token_id.empty()) {
    co_return fail(errors::AccessKeyCannotLogOut{.id = "{id}"});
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
  if (!oneself) CO_TRYV(authorise(context, call, Permission::manage_users, "user.password", user));
  const User* found = context.directory->find_user(user);
  if (found == nullptr) co_return fail(errors::UserNotFound{.name = user});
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
      record_audit(context, call, user, "user.password", user, &right.error());
      co_return fail(std::move(right).error());
    }
  }
  CO_TRY(*setting.mutable_password_hash(), co_await on_worker(context, call, Work::password, [&](const Deadline&) {
    return identity::hash_password(password);
  }));
  // The caller's token may have been revoked while the password was hashed.
  if (call.session) CO_TRYV(call.session->caller(context.directory, context.clock.wall()));
  co_return co_await propose_done(context, call, std::move(command));
}

}  // namespace cc::service
