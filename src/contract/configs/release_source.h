// The source of a content in responses.
#pragma once

#include <string>

#include "contract/record.h"
#include "model/release_source.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<ReleaseSource>);
const Codec& release_source_codec();

// For a member with the stored form of a ReleaseSource.
template <auto pointer>
auto source_member() {
  return member<pointer>("source").omit_empty().with_codec(release_source_codec());
}

}  // namespace cc::contract
