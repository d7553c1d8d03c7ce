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
RecordDescriptor describe(TypeTag<LdapCheckRequest>);

struct LdapCheckStep {
  std::string name, result{};
  std::optional<Error> error{};
};
RecordDescriptor describe(TypeTag<LdapCheckStep>);

struct LdapCheckResponse {
  bool can_log_in = false;
  std::vector<LdapCheckStep> steps{};
  std::vector<std::string> groups{};
  std::vector<Grant> grants{};
};
RecordDescriptor describe(TypeTag<LdapCheckResponse>);

inline constexpr Operation<LdapCheckRequest, LdapCheckResponse> kCheckLdap{
    {.path = "/v1/ldap/check",
     .id = "checkLdap",
     .tag = "Identity",
     .summary = "Check the LDAP login of a person, without the password",
     .description = "Tries each server of the directory, finds the person and the groups, and changes nothing.",
     .features = kRejectsConsistency,
     .responses = {{{200, "The steps, even if one failed"}}}}};

}  // namespace cc::contract
