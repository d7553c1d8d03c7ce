// What depends on a user or an access key.
#pragma once

#include <string>

#include "contract/record.h"

namespace cc::contract {

// Something that depends on a user or an access key, and what has happened to it: store/state/apply/dependents.h.
struct Dependent {
  std::string kind, name, scope, effect;  // as in log::Dependent
};
Record describe(Of<Dependent>);

}  // namespace cc::contract
