// The source of a content in responses.
#pragma once

#include "contract/record.h"
#include "model/release_provenance.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<ReleaseProvenance>);
const Codec& release_source_codec();

// For a member with the stored form of a ReleaseProvenance.
template <auto pointer>
auto release_source_field() {
  return member<pointer>("source").omit_empty().with_codec(release_source_codec());
}

}  // namespace cc::contract
