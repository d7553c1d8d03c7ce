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
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/cluster/audit_writer.h"
#include "server/service/on_worker.h"

namespace cc::service {
namespace {

const User* user_of_person(const identity::UserDirectory& users, const ldap::Person& person) {
  const auto at = std::ranges::find(users.users(), person.account, &User::account);
  return at == users.users().end() ? nullptr : &*at;
}

std::string display_name_of_person(const ldap::Person& person) {
  const std::string& name = person.display_name;
  return check_text(Limits{}, name, "display name") && check_label(name, "display name") ? name : std::string();
}

// Null if a login would create the user.
Result<const User*> admit_person(const Context& context, const ldap::Person& person) {
  if (const User* const user = user_of_person(*context.directory, person)) {
    if (user->disabled && !user->disabled_by_directory) return fail(errors::SsoUserDisabled{.name = user->name});
    return user;
  }
  if (context.directory->find_user(person.name) != nullptr) return fail(errors::LdapUserNameTaken{.name = person.name});
  TRYV(check_new_user_name(person.name, context.directory->users(), context.limits));
  return nullptr;
}

log::PutUser creation_from_ldap(const ldap::Authenticated& account) {
  log::PutUser what;
  what.set_name(account.person.name);
  what.set_account(account.person.account);
  what.set_create_only(true);
  what.set_display_name(display_name_of_person(account.person));
  what.mutable_groups()->mutable_names()->Add(account.groups.begin(), account.groups.end());
  return what;
}

// Another login or the leader may change the user at the same time, so it looks again after each proposal.
Task<Result<std::string>> store_ldap_user(Context& context, const Call& call, const ldap::Authenticated& account) {
  constexpr int kMaxProposals = 3;
  for (int proposals = 0;; ++proposals) {
    CO_TRY(const User* const user, admit_person(context, account.person));
    std::optional<log::PutUser> change =
        user != nullptr ? update_from_ldap(*user, account) : std::optional(creation_from_ldap(account));
    if (!change) co_return user->name;
    if (proposals == kMaxProposals) co_return fail(errors::LdapLoginUnavailable{});
    Call system = as_system(call);
    CO_TRY(const Current current, co_await await_current(context, {}, call.deadline));
    current.give_to(system);
    log::Command command;
    *command.mutable_put_user() = *std::move(change);
    const auto done = co_await propose_done(context, system, std::move(command));
    if (!done && done.error().code != Code::conflict && done.error().code != Code::already_exists)
      co_return fail(done.error());
  }
}

// `target` becomes the name of the person, as soon as the directory has one.
Task<Result<ldap::Authenticated>> ask_ldap(Context& context, const Call& call, const std::string& name,
                                           const std::string& from, const std::string& password, std::string& target) {
  // The directory accepts many spellings of a name. All count for the same user.
  std::string counted = context.directory->find_user(name) != nullptr ? name : to_lower_case(trim(name));
  CO_TRYV(context.lockout.check(counted, from));
  const identity::UserDirectoryPtr users = context.directory;
  // It is not cancelled with the request, which would take a server for dead.
  const Deadline deadline(context.clock, std::min<Mono>(call.deadline, context.clock.now() + context.ldap->timeout()));
  bool has_tried = false;
  const auto may_try = [&](const ldap::Person& person) -> Result<> {
    const User* const user = user_of_person(*users, person);
    counted = user != nullptr ? user->name : person.name;
    target = counted.substr(0, context.limits.name);
    TRYV(context.lockout.check(counted, from));
    has_tried = true;
    return {};
  };
  Result<ldap::Authenticated> found = fail(errors::LdapLoginUnavailable{});
  const auto check = [&] {
    try {
      if (const auto allowed = context.lockout.check(counted, from); !allowed) {
        found = fail(allowed.error());
        return false;
      }
      found = context.ldap->authenticate(name, password, deadline, may_try);
    } catch (const std::bad_alloc&) {
      found = fail(out_of_memory());
    }
    // Without an answer, the directory may still have counted the password.
    if (!found && (has_tried || found.error().code == Code::unauthenticated)) context.lockout.failed(counted, from);
    return true;
  };
  LoginQueue::Login login{.address = call.address,
                          .is_known = context.lockout.is_known(counted, from),
                          .bytes = bytes_of_login(password),
                          .deadline = deadline,
                          .check = check,
                          .done = {}};
  CO_TRYV(co_await await_turn(*context.ldap_logins, std::move(login)));
  co_return found;
}

// A stranger learns neither whether a person exists, nor anything about the directory.
Error public_error_of_ldap(const Error& error) {
  if (error.code == Code::exhausted) return error;
  if (error.code == Code::unavailable || error.code == Code::timeout) return errors::LdapLoginUnavailable{};
  return errors::WrongUserOrPassword{};
}

}  // namespace

bool is_for_ldap(const Context& context, std::string_view name) {
  if (context.ldap == nullptr) return false;
  const User* const user = context.directory->find_user(name);
  return user == nullptr || ldap::is_ldap_account(user->account);
}

Task<Result<std::string>> user_of_ldap(Context& context, const Call& call, std::string name, std::string from,
                                       std::string password) {
  std::string target = context.directory->find_user(name) != nullptr ? name : "(no such user)";
  const Result<ldap::Authenticated> account = co_await ask_ldap(context, call, name, from, password, target);
  Result<std::string> user;
  if (account) {
    user = co_await store_ldap_user(context, call, *account);
  } else {
    user = fail(account.error());
  }
  if (!user) {
    record_audit(context, call, "anonymous", AuditAction::login, target, &user.error());
    co_return fail(public_error_of_ldap(user.error()));
  }
  // Only now: a person with the name of a local user must not reset the failures of that user.
  context.lockout.succeeded(*user, from);
  co_return user;
}

std::optional<log::PutUser> update_from_ldap(const User& user, const ldap::Authenticated& account) {
  const std::string display_name = display_name_of_person(account.person);
  if (!user.disabled_by_directory && user.display_name == display_name && user.groups == account.groups)
    return std::nullopt;
  log::PutUser what;
  what.set_name(user.name);
  what.set_expected_account(user.account);
  what.set_display_name(display_name);
  what.mutable_groups()->mutable_names()->Add(account.groups.begin(), account.groups.end());
  if (user.disabled_by_directory) what.set_disabled(false);
  return what;
}

Task<Result<contract::LdapCheck>> check_ldap(Context& context, const Call& call, contract::LdapCheckRequest request) {
  CO_TRYV(authorize(context, call, Permission::manage_users, AuditAction::user_read, request.name));
  contract::LdapCheck check;
  if (context.ldap == nullptr) {
    check.steps.push_back({.name = "server", .error = Error(errors::LdapNotSetUp{})});
    co_return check;
  }
  const auto diagnose = [&](const Deadline& until) -> Result<ldap::Diagnosis> {
    return context.ldap->diagnose(request.name, until);
  };
  CO_TRY(const ldap::Diagnosis diagnosis, co_await on_worker(context, call, Work::ldap, diagnose));
  for (const ldap::Diagnosis::Step& step : diagnosis.steps)
    check.steps.push_back({.name = step.name, .found = step.found, .error = step.error});
  if (!diagnosis.result) co_return check;
  check.groups = diagnosis.result->groups;
  const ldap::Person& person = diagnosis.result->person;
  Result<const User*> admitted = admit_person(context, person);
  if (admitted && !is_for_ldap(context, request.name)) admitted = fail(errors::LdapUserNameTaken{.name = request.name});
  if (!admitted) {
    check.steps.push_back({.name = "user", .error = admitted.error()});
    co_return check;
  }
  User user = *admitted != nullptr ? **admitted : User{.name = person.name};
  user.groups = check.groups;
  check.steps.push_back({.name = "user", .found = user.name});
  check.grants = context.directory->memberships().effective_grants(user);
  check.can_log_in = true;
  co_return check;
}

}  // namespace cc::service
