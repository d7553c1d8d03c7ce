#include "contract/configs/environment_keys.h"

namespace cc::contract {

Record describe(Of<EnvironmentKeys> of) {
  using T = EnvironmentKeys;
  return record(of, {}, member<&T::application>("application"), member<&T::patterns>("patterns"),
                hidden<&T::revision>());
}

Record describe(Of<AllEnvironmentKeys> of) {
  using T = AllEnvironmentKeys;
  return record(of, {.name = "EnvironmentKeys", .example = R"({"patterns": ["*.region"], "default": false,
                   "applications": [{"application": "order-service", "patterns": ["order.region", "!docs.url"]}]})"},
                member<&T::patterns>("patterns", "The patterns for all applications"),
                member<&T::are_usual>("default", "Whether these are the default: none"),
                member<&T::applications>("applications"));
}

Record describe(Of<EnvironmentKeysChange> of) {
  using T = EnvironmentKeysChange;
  return record(
      of,
      {.name = "EnvironmentKeysChange",
       .example = R"({"application": "order-service", "patterns": ["order.region", "!docs.url"]})"},
      member<&T::application>("application", "Absent: all applications").if_set(),
      member<&T::patterns>("patterns", "null: restore the default; for an application, delete its patterns").or_null());
}

}  // namespace cc::contract
