#include "service/access/sso.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "model/name_check.h"
#include "model/quote.h"
#include "proto/command.pb.h"
#include "service/access/user_names.h"
#include "service/admin_helpers.h"
#include "service/checks/content_check.h"
#include "service/cluster/audit_writer.h"

namespace cc::service {
namespace {

// Stored instead of a password hash. It matches no password, and no login of another person.
std::string binding_of(const SsoIdentity& identity) {
  return "oidc:" + sha256_hex(identity.issuer + "\n" + identity.subject);
}

// The steps after a login need no permissions of the user.
Call as_system(const Call& call) {
  auto caller = std::make_shared<identity::Caller>();
  caller->kind = identity::Caller::Kind::system;
  caller->name = "system";
  Call out = call;
  out.caller = std::move(caller);
  return out;
}

Result<> check_owner(const User& user, const std::string& binding) {
  if (user.password_hash != binding) {
    return fail(Code::permission_denied,
                fmt::format("there is another user {} here: an administrator can rename or delete that one, or change "
                            "the setting sso.user_claim",
                            quote(user.name)));
  }
  if (user.disabled) {
    return fail(Code::permission_denied,
                fmt::format("the user {} is disabled; an administrator can enable it", quote(user.name)));
  }
  return {};
}

// While a login waits for the log, the user can be deleted.
Result<const User*> require_sso_user(const Context& context, const std::string& name) {
  if (const User* const found = context.directory->find_user(name)) return found;
  return fail(Code::conflict, "the user was deleted during the login: log in again");
}

Task<Result<CommitResult>> put_sso_user(Context& context, const Call& call, const SsoIdentity& identity,
                                        const std::string& binding, bool create) {
  log::Command command;
  log::PutUser& what = *command.mutable_put_user();
  what.set_name(identity.name);
  if (create) what.set_password_hash(binding);
  what.set_create_only(create);
  what.set_display_name(identity.display_name);
  co_return co_await propose_done(context, call, std::move(command));
}

Task<Result<>> set_grants(Context& context, const Call& call, const std::string& user,
                          const std::vector<std::string>& groups, const identity::GroupGrants& grants) {
  std::set<Grant> all, wanted;
  for (const auto& [group, given] : grants) {
    all.insert(given.begin(), given.end());
    if (std::ranges::find(groups, group) != groups.end()) wanted.insert(given.begin(), given.end());
  }
  CO_TRY(const User* const there, require_sso_user(context, user));
  const std::vector<Grant> has = there->grants;
  for (const Grant& grant : all) {
    const bool is_granted = std::ranges::find(has, grant) != has.end();
    if (is_granted == wanted.contains(grant)) continue;
    log::Command command;
    log::ChangeGrant& what = *command.mutable_change_grant();
    what.set_user(user);
    what.set_role(std::string(to_string(grant.role)));
    what.mutable_scope()->set_environment(grant.scope.environment);
    what.mutable_scope()->set_application(grant.scope.application);
    what.set_revoke(is_granted);
    // The role of the last administrator cannot be revoked, and an environment may not exist: the login continues in
    // both cases.
    const auto done = co_await propose_done(context, call, std::move(command));
    if (!done && done.error().code != Code::conflict && done.error().code != Code::not_found)
      co_return fail(done.error());
  }
  co_return Result<>{};
}

}  // namespace

void record_refused_sso(Context& context, const Call& call, const Error& refusal) {
  record_audit(context, call, "anonymous", "login", "(single sign-on)", &refusal);
}

Task<Result<Login>> log_in_by_sso(Context& context, const Call& call, SsoIdentity identity,
                                  const identity::GroupGrants& grants) {
  const Call system = as_system(call);
  const std::string binding = binding_of(identity);
  CO_TRYV(check_user_name(identity.name, context.limits));
  if (!check_text(context.limits, identity.display_name, "display name") ||
      !check_label(identity.display_name, "display name")) {
    identity.display_name.clear();
  }
  const User* there = context.directory->find_user(identity.name);
  if (there != nullptr) CO_TRYV(check_owner(*there, binding));
  if (there == nullptr || there->display_name != identity.display_name) {
    if (there == nullptr) CO_TRYV(check_nfc(identity.name, "user name"));
    CO_TRYV(co_await put_sso_user(context, system, identity, binding, there == nullptr));
  }
  CO_TRYV(co_await set_grants(context, system, identity.name, identity.groups, grants));
  // The user may have been changed meanwhile.
  CO_TRY(there, require_sso_user(context, identity.name));
  CO_TRYV(check_owner(*there, binding));
  // Only the provider can extend this login: it knows whether the person still has an account.
  co_return begin_login(context, call, identity.name, context.jwt_expiration);
}

}  // namespace cc::service
