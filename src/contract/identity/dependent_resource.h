// What depends on a user or an access key.
#pragma once

#include <string>

#include "contract/record.h"

namespace cc::contract {

// Something that depends on a user or an access key, and what has happened to it: store/state/apply/dependents.h.
struct DependentResource {
  std::string kind, name, scope, effect;  // as in log::DependentResource
};
RecordDescriptor describe(TypeTag<DependentResource>);

}  // namespace cc::contract
