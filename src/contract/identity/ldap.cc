#include "contract/identity/ldap.h"

#include "contract/configs/publish_response.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<LdapCheckRequest> tag) {
  using T = LdapCheckRequest;
  return make_descriptor(tag, {},
                         query_param<&T::name>("name", "The name with which the person logs in", R"("zhang")")
                             .required()
                             .with_schema(R"({"minLength": 1, "maxLength": 128})"));
}

RecordDescriptor describe(TypeTag<LdapCheckStep> tag) {
  using T = LdapCheckStep;
  return make_descriptor(
      tag, {.name = "LdapStep"},
      member<&T::name>("name", "server, certificate and service_account for each server; then entry, groups and user"),
      member<&T::result>("found", "An address, names, or a number; empty if the step has failed"),
      member<&T::error>("error", "Why the step has failed"));
}

RecordDescriptor describe(TypeTag<LdapCheckResponse> tag) {
  using T = LdapCheckResponse;
  return make_descriptor(tag, {.name = "LdapCheck", .example = R"({"can_log_in": true, "steps": [
                   {"name": "server", "found": "ldaps://dc1.example.com:636"},
                   {"name": "entry", "found": "uid=zhang,ou=people,dc=example,dc=com"}],
                   "groups": ["cn=shop,ou=groups,dc=example,dc=com"], "grants": []})"},
                         member<&T::can_log_in>("can_log_in", "Whether the right password would log the person in"),
                         member<&T::steps>("steps"),
                         member<&T::groups>("groups", "The group names, as teams spell them"),
                         member<&T::grants>("grants", "The roles that the person would have, also through teams"));
}

}  // namespace cc::contract
