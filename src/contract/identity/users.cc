#include "contract/identity/users.h"

namespace cc::contract {

namespace {

template <auto pointer>
auto user_in_path() {
  return in_path<pointer>("name", "The name of the user", R"("zhang")").schema(R"({"minLength": 1, "maxLength": 128})");
}

}  // namespace

Record describe(Of<User> of) {
  using T = User;
  return record(
      of, {}, member<&T::name>("name"), member<&T::display_name>("display_name"), hidden<&T::password_hash>(),
      member<&T::disabled>("disabled", "A disabled user cannot log in, and the user's tokens are invalid"),
      member<&T::grants>("grants", "The roles granted directly to the user; teams can add more"),
      member<&T::created>("created"), hidden<&T::token_epoch>(), hidden<&T::password_reset>(), hidden<&T::revision>(),
      hidden<&T::account>(),
      member<&T::disabled_by_directory>(
          "disabled_by_directory",
          "Present if the user is disabled because the account in the LDAP directory is deleted, disabled or expired")
          .if_set(),
      member<&T::groups>(
          "groups",
          "In the directory or at the provider; only for the user, and for those who administer or audit everything")
          .if_set());
}

Record describe(Of<ShownUser> of) {
  using T = ShownUser;
  return record(
      of, {.name = "User", .example = R"({"name": "zhang", "display_name": "Zhang Wei", "disabled": false,
                   "grants": [{"role": "publisher", "environment": "prod", "application": "order-service",
                   "team": ""}], "created": "2026-01-02T03:04:05.678Z", "failed_logins": 0})"},
      base<User>(of),
      member<&T::failed_logins>("failed_logins", "Recent wrong passwords, from all addresses, counted by this node"),
      member<&T::locked_until>("locked_until",
                               "Until then, logins as this user are blocked for at least one address that sent wrong "
                               "passwords. Absent if none is blocked. POST /v1/users/{name}/unlock removes the block."),
      member<&T::dependents>("dependents",
                             "What depends on the user; only in the response to a request that disables the user or "
                             "revokes a role. Its dry run returns them with the status 200 and the unchanged user")
          .if_set(),
      member<&T::teams>("teams", "Those of the user's teams that the caller may see").if_set());
}

Record describe(Of<UserName> of) {
  using T = UserName;
  return record(of, {}, user_in_path<&T::name>());
}

Record describe(Of<UserChange> of) {
  using T = UserChange;
  return record(
      of,
      {.name = "UserChange",
       .description = "Absent members stay unchanged. A new user needs a password. A new password "
                      "invalidates all tokens of the user.",
       .example = R"({"display_name": "Zhang Wei",
                   "password": "correct horse battery staple"})"},
      user_in_path<&T::name>(), member<&T::display_name>("display_name", "One line, without control characters"),
      member<&T::password>("password", "8 to 256 bytes").schema(R"({"format": "password"})"),
      member<&T::password_hash>("password_hash",
                                "In place of password, only for a new user: a bcrypt hash from another product, with a "
                                "cost of at most 12. Empty: the user cannot log in until a password is set")
          .schema(R"({"format": "password"})"),
      member<&T::disabled>("disabled"));
}

Record describe(Of<DeletedUser> of) {
  using T = DeletedUser;
  return record(
      of, {.name = "DeletedUser", .example = R"({"name": "zhang", "revision": 50, "dependents": [{"kind": "sessions",
                   "name": "zhang", "scope": "", "effect": "ended"}, {"kind": "access_key",
                   "name": "ck_5c0e7f3b2a190d84", "scope": "prod/order-service", "effect": "kept"}]})"},
      member<&T::name>("name"), member<&T::revision>("revision"),
      member<&T::dependents>("dependents", "What depended on the user"));
}

Record describe(Of<PasswordChange> of) {
  using T = PasswordChange;
  return record(
      of, {.name = "PasswordChange", .example = R"({"password": "a longer sentence is better",
                   "current_password": "correct horse battery staple"})"},
      flat<&T::user>(),
      member<&T::password>("password", "The new password, 8 to 256 bytes").schema(R"({"format": "password"})"),
      member<&T::current_password>(
          "current_password", "The current password; not required if an administrator changes another user's password")
          .schema(R"({"format": "password"})"));
}

Record describe(Of<GrantRequest> of) {
  using T = GrantRequest;
  return record(of,
                {.name = "GrantRequest",
                 .description = "A role and its scope: everything, an environment, an application or a team, or "
                                "one of the latter two in an environment",
                 .example = R"({"role": "publisher", "environment": "prod",
                   "application": "order-service"})"},
                flat<&T::user>(), flat<&T::grant>(grant_in_request()));
}

}  // namespace cc::contract
