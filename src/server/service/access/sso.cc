#include "server/service/access/sso.h"

#include <algorithm>
#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "server/ldap/syntax.h"
#include "server/service/access/errors.h"
#include "server/service/access/user_names.h"
#include "server/service/admin_helpers.h"
#include "server/service/checks/content_check.h"
#include "server/service/cluster/audit_writer.h"
#include "store/proto/command.pb.h"

namespace cc::service {
namespace {

// For User::account.
std::string account_of(const SsoIdentity& identity) {
  return sha256_hex(identity.issuer + "\n" + identity.subject);
}

const User* find_sso_user(const Context& context, const std::string& account) {
  const identity::Users& users = context.directory->users();
  const auto at = std::ranges::find(users, account, &User::account);
  return at == users.end() ? nullptr : &*at;
}

// While a login waits for the log, the user can be deleted or disabled.
Result<User> require_sso_user(const Context& context, const std::string& account) {
  const User* const found = find_sso_user(context, account);
  if (found == nullptr) return fail(errors::SsoUserDeleted{});
  if (found->disabled) {
    return fail(errors::SsoUserDisabled{.name = found->name});
  }
  return *found;
}

Task<Result<>> create_sso_user(Context& context, const Call& call, const SsoIdentity& identity,
                               const std::string& account) {
  if (context.directory->find_user(identity.name) != nullptr) {
    co_return fail(errors::SsoUserNameTaken{.name = identity.name});
  }
  CO_TRYV(check_new_user_name(identity.name, context.directory->users(), context.limits));
  log::Command command;
  log::PutUser& what = *command.mutable_put_user();
  what.set_name(identity.name);
  what.set_account(account);
  what.set_create_only(true);
  what.set_display_name(identity.display_name);
  for (const std::string& group : identity.groups)
    what.mutable_groups()->add_names(group);
  const auto done = co_await propose_done(context, call, std::move(command));
  // Another login of this account may have created the user first.
  if (!done && find_sso_user(context, account) == nullptr) co_return fail(done.error());
  co_return Result<>{};
}

Task<Result<CommitResult>> update_sso_user(Context& context, const Call& call, const std::string& user,
                                           const SsoIdentity& identity) {
  log::Command command;
  log::PutUser& what = *command.mutable_put_user();
  what.set_name(user);
  what.set_expected_account(account_of(identity));  // another user may have got the name meanwhile
  what.set_display_name(identity.display_name);
  log::PutUser::Groups& groups = *what.mutable_groups();
  for (const std::string& group : identity.groups)
    groups.add_names(group);
  co_return co_await propose_done(context, call, std::move(command));
}

// As User::groups has them. The state has one in each line, so a line break would make two groups of one.
void normalize_sso_groups(std::vector<std::string>& groups) {
  std::erase_if(groups, [](const std::string& group) { return group.empty() || printable(group) != group; });
  for (std::string& group : groups)
    group = ldap::normal_group(group);
  std::ranges::sort(groups);
  groups.erase(std::unique(groups.begin(), groups.end()), groups.end());
}

}  // namespace

void record_refused_sso(Context& context, const Call& call, const Error& refusal) {
  record_audit(context, call, "anonymous", AuditAction::login, "(single sign-on)", &refusal);
}

Task<Result<User>> user_of_sso(Context& context, const Call& call, SsoIdentity identity) {
  Call system = as_system(call);
  // Like log_in(), it works at a voter that is cut off, unless the user must be created or changed.
  if (const auto current = co_await await_current(context, {}, call.deadline)) current->give_to(system);
  const std::string account = account_of(identity);
  if (!check_text(context.limits, identity.display_name, "display name") ||
      !check_label(identity.display_name, "display name")) {
    identity.display_name.clear();
  }
  normalize_sso_groups(identity.groups);
  if (find_sso_user(context, account) == nullptr) {
    CO_TRYV(co_await create_sso_user(context, system, identity, account));
  }
  CO_TRY(User user, require_sso_user(context, account));
  if (user.display_name == identity.display_name && user.groups == identity.groups) co_return user;
  CO_TRYV(co_await update_sso_user(context, system, user.name, identity));
  co_return require_sso_user(context, account);
}

Task<Result<contract::Token>> log_in_by_sso(Context& context, const Call& call, SsoIdentity identity) {
  CO_TRY(const User user, co_await user_of_sso(context, call, std::move(identity)));
  // Only the provider can extend this login: it knows whether the person still has an account.
  co_return begin_login(context, call, user.name, context.jwt_expiration);
}

}  // namespace cc::service
