#include "contract/configs/key_summary.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<KeyChangeSummary> tag) {
  using T = KeyChangeSummary;
  return make_descriptor(
      tag,
      {.name = "SummarizedKey",
       .description = "The same change of a key in one or more configs. Texts are cut after 200 bytes"},
      member<&T::key>("key"), member<&T::before>("before", "Absent: the key is new"),
      member<&T::after>("after", "Absent: the key is removed"),
      member<&T::config_count>("configs", "The number of configs with this change"),
      member<&T::config_address>("config", "The address of the config, if only one has this change").omit_empty());
}

RecordDescriptor describe(TypeTag<KeyDiffSummary> tag) {
  using T = KeyDiffSummary;
  return make_descriptor(
      tag, {.name = "KeySummary", .description = "The changed keys of several configs"},
      member<&T::keys>("keys", "Changes that affect the most configs come first"),
      member<&T::omitted_key_count>("more_keys", "The number of further changes"),
      member<&T::omitted_config_count>("other_configs",
                                       "The number of configs whose change is not described: they are secret or "
                                       "large, have no keys, or keep their keys and values"));
}

}  // namespace cc::contract
