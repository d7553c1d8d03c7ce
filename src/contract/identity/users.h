// Users, their passwords and their grants.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "contract/identity/dependent.h"
#include "contract/identity/roles.h"

namespace cc::contract {

Record describe(Of<User>);

// A user, with the recent failed logins on one node.
struct ShownUser : User {
  std::uint64_t failed_logins = 0;
  std::optional<Wall> locked_until{};
  std::vector<Dependent> dependents{};
  std::vector<std::string> teams{};
};
Record describe(Of<ShownUser>);

struct UserName {
  std::string name;
};
Record describe(Of<UserName>);

// Absent members stay as they are. A new user needs a password.
struct UserChange {
  std::string name;
  std::optional<std::string> display_name{}, password{};
  std::optional<bool> disabled{};
  std::optional<std::string> password_hash{};  // for a new user, in place of `password`: bcrypt, or "" for none
};
Record describe(Of<UserChange>);

struct DeletedUser {
  std::string name;
  Revision revision = 0;
  std::vector<Dependent> dependents;
};
Record describe(Of<DeletedUser>);

struct PasswordChange {
  UserName user;
  std::string password{};
  std::optional<std::string> current_password{};
};
Record describe(Of<PasswordChange>);

struct GrantRequest {
  UserName user;
  Grant grant;
};
Record describe(Of<GrantRequest>);

inline constexpr std::string_view kAboutRolesOfOthers =
    "For other users, the list shows only roles that overlap the scope that the caller administers.";

inline constexpr Operation<PageRequest, Page<ShownUser>> kListUsers{{.path = "/v1/users",
                                                                     .id = "listUsers",
                                                                     .tag = "Identity",
                                                                     .summary = "List users",
                                                                     .description = kAboutRolesOfOthers,
                                                                     .accepts = kConsistency,
                                                                     .successes = {{{200, "All users, by name"}}}}};

inline constexpr Operation<UserName, ShownUser> kReadUser{{.path = "/v1/users/{name}",
                                                           .id = "readUser",
                                                           .tag = "Identity",
                                                           .summary = "Read a user",
                                                           .description = kAboutRolesOfOthers,
                                                           .accepts = kConsistency,
                                                           .successes = {{{200, "The user"}}},
                                                           .further_errors = {404}}};

inline constexpr Operation<UserChange, ShownUser> kPutUser{
    {.method = Method::put,
     .path = "/v1/users/{name}",
     .id = "putUser",
     .tag = "Identity",
     .summary = "Create or change a user",
     .accepts = kChange,
     .successes = {{{200, "The user was changed"},
                    {201,
                     "The user was created",
                     {},
                     R"({"name": "zhang", "display_name": "Zhang Wei", "disabled": false, "grants": [],
          "created": "2026-01-02T03:04:05.678Z", "failed_logins": 0})"}}},
     .further_errors = {404, 409, 412}}};

inline constexpr Operation<UserName, DeletedUser> kDeleteUser{
    {.method = Method::delete_,
     .path = "/v1/users/{name}",
     .id = "deleteUser",
     .tag = "Identity",
     .summary = "Delete a user",
     .accepts = kChange,
     .successes =
         {{{200, "The user was deleted, and the user's tokens are invalid. With dry_run=true: nothing was changed"}}},
     .further_errors = {404, 412},
     .never = {204}}};

inline constexpr Operation<PasswordChange, Nothing> kSetPassword{
    {.method = Method::put,
     .path = "/v1/users/{name}/password",
     .id = "setPassword",
     .tag = "Identity",
     .summary = "Change a password",
     .accepts = kIdempotencyKey,
     .successes = {{{204, "The password was changed, and all tokens of the user are invalid"}}},
     .further_errors = {404, 412}}};

inline constexpr Operation<UserName, ShownUser> kUnlockUser{
    {.method = Method::post,
     .path = "/v1/users/{name}/unlock",
     .id = "unlockUser",
     .tag = "Identity",
     .summary = "Reset the failed logins of a user",
     .accepts = kChange,
     .successes = {{{200, "The user; logins are no longer blocked"}}},
     .further_errors = {404}}};

inline constexpr Operation<GrantRequest, ShownUser> kGrantRole{{.method = Method::post,
                                                                .path = "/v1/users/{name}/grants",
                                                                .id = "grantRole",
                                                                .tag = "Identity",
                                                                .summary = "Grant a role",
                                                                .accepts = kChange,
                                                                .successes = {{{200, "The user with all grants"}}},
                                                                .further_errors = {404}}};

inline constexpr Operation<GrantRequest, ShownUser> kRevokeRole{
    {.method = Method::delete_,
     .path = "/v1/users/{name}/grants",
     .id = "revokeRole",
     .tag = "Identity",
     .summary = "Revoke a granted role",
     .accepts = kChange,
     .successes = {{{200,
                     "The user with the remaining grants",
                     {},
                     R"({"name": "zhang", "display_name": "Zhang Wei", "disabled": false, "grants": [],
          "created": "2026-01-02T03:04:05.678Z", "failed_logins": 0})"}}},
     .further_errors = {404, 412}}};

}  // namespace cc::contract
