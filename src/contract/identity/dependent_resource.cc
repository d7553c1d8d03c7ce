#include "contract/identity/dependent_resource.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<DependentResource> tag) {
  using T = DependentResource;
  return make_descriptor(
      tag,
      {.name = "Dependent",
       .description = "Something that depends on a user, a role, an access key or an application that has ended"},
      member<&T::kind>("kind", "sessions: all logins, watches and streams")
          .with_schema(
              R"({"enum": ["sessions", "access_key", "subscription", "scheduled_publish", "approval", "steps",
                           "config", "draft", "change", "role", "schema"]})"),
      member<&T::name>("name",
                       "The name or ID; for scheduled_publish, approval, steps and change the number of the change"),
      member<&T::scope>("scope", "ENVIRONMENT/APPLICATION with * for all; empty for sessions"),
      member<&T::effect>("effect", "kept: it still exists. Replace such an access key: running applications need it.")
          .with_schema(R"({"enum": ["ended", "paused", "kept"]})"));
}

}  // namespace cc::contract
