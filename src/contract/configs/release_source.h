// The source of a content in responses.
#pragma once

#include <string>

#include "contract/record.h"
#include "model/release_source.h"

namespace cc::contract {

Record describe(Of<ReleaseSource>);
const Type& stored_source_type();

// For a member with the stored form of a ReleaseSource.
template <auto pointer>
auto source_member() {
  return member<pointer>("source").if_set().as(stored_source_type());
}

}  // namespace cc::contract
