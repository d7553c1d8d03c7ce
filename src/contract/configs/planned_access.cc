#include "contract/configs/planned_access.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<PlannedApplication> tag) {
  using T = PlannedApplication;
  return make_descriptor(tag, {}, member<&T::name>("name"), member<&T::parsers>("parsers").omit_empty());
}

RecordDescriptor describe(TypeTag<PlannedSchema> tag) {
  using T = PlannedSchema;
  return make_descriptor(tag, {}, member<&T::pattern>("pattern"), member<&T::content>("content"));
}

RecordDescriptor describe(TypeTag<PlannedAccess> tag) {
  using T = PlannedAccess;
  return make_descriptor(tag, {}, member<&T::applications>("applications").omit_empty(),
                         member<&T::schemas>("schemas").omit_empty());
}

}  // namespace cc::contract
