// Shows what a login with LDAP would find.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "contract/identity/roles.h"

namespace cc::contract {

struct LdapCheckRequest {
  std::string name;
};
Record describe(Of<LdapCheckRequest>);

struct LdapStep {
  std::string name, found{};
  std::optional<Error> error{};
};
Record describe(Of<LdapStep>);

struct LdapCheck {
  bool can_log_in = false;
  std::vector<LdapStep> steps{};
  std::vector<std::string> groups{};
  std::vector<Grant> grants{};
};
Record describe(Of<LdapCheck>);

inline constexpr Operation<LdapCheckRequest, LdapCheck> kCheckLdap{
    {.path = "/v1/ldap/check",
     .id = "checkLdap",
     .tag = "Identity",
     .summary = "Check the LDAP login of a person, without the password",
     .description = "Tries each server of the directory, finds the person and the groups, and changes nothing.",
     .successes = {{{200, "The steps, even if one failed"}}}}};

}  // namespace cc::contract
