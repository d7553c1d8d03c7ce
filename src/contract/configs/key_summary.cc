#include "contract/configs/key_summary.h"

namespace cc::contract {

Record describe(Of<SummarizedKey> of) {
  using T = SummarizedKey;
  return record(of,
                {.name = "SummarizedKey",
                 .description = "The same change of a key in one or more configs. Texts are cut after 200 bytes"},
                member<&T::key>("key"), member<&T::before>("before", "Absent: the key is new"),
                member<&T::after>("after", "Absent: the key is removed"),
                member<&T::configs>("configs", "The number of configs with this change"),
                member<&T::config>("config", "The address of the config, if only one has this change").if_set());
}

Record describe(Of<KeySummary> of) {
  using T = KeySummary;
  return record(of, {.name = "KeySummary", .description = "The changed keys of several configs"},
                member<&T::keys>("keys", "Changes that affect the most configs come first"),
                member<&T::more_keys>("more_keys", "The number of further changes"),
                member<&T::other_configs>("other_configs",
                                          "The number of configs whose change is not described: they are secret or "
                                          "large, have no keys, or keep their keys and values"));
}

}  // namespace cc::contract
