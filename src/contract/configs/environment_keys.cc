#include "contract/configs/environment_keys.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<EnvironmentSpecificKeyPatterns> tag) {
  using T = EnvironmentSpecificKeyPatterns;
  return make_descriptor(tag, {}, member<&T::application>("application"), member<&T::patterns>("patterns"),
                         ignored_member<&T::revision>());
}

RecordDescriptor describe(TypeTag<EnvironmentKeyPatternsResponse> tag) {
  using T = EnvironmentKeyPatternsResponse;
  return make_descriptor(tag, {.name = "EnvironmentKeys", .example = R"({"patterns": ["*.region"], "default": false,
                   "applications": [{"application": "order-service", "patterns": ["order.region", "!docs.url"]}]})"},
                         member<&T::patterns>("patterns", "The patterns for all applications"),
                         member<&T::is_default>("default", "Whether these are the default: none"),
                         member<&T::applications>("applications"));
}

RecordDescriptor describe(TypeTag<PutEnvironmentKeyPatternsRequest> tag) {
  using T = PutEnvironmentKeyPatternsRequest;
  return make_descriptor(
      tag,
      {.name = "EnvironmentKeysChange",
       .example = R"({"application": "order-service", "patterns": ["order.region", "!docs.url"]})"},
      member<&T::application>("application", "Absent: all applications").omit_empty(),
      member<&T::patterns>("patterns",
                           "Replaces all patterns. null: restore the default; for an application, delete its patterns"),
      member<&T::added>("add_patterns", "Patterns to add at the end, or to move there").omit_empty(),
      member<&T::removed>("remove_patterns", "Patterns to remove").omit_empty());
}

}  // namespace cc::contract
