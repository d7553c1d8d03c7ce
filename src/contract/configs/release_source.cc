#include "contract/configs/release_source.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<ReleaseProvenance> tag) {
  using T = ReleaseProvenance;
  return make_descriptor(
      tag, {.name = "ReleaseSource", .description = "The pipeline that wrote the content. Unknown values are omitted"},
      member<&T::repository>("repository", "Without credentials. A URL only if it begins with http:// or https://")
          .omit_empty(),
      member<&T::commit>("commit").omit_empty(), member<&T::run_url>("run", "The URL of the job").omit_empty(),
      member<&T::user>("user", "Who started the job").omit_empty(),
      member<&T::verified>("verified", "true: from the signed token of the job. Otherwise, as reported by the client")
          .omit_empty());
}

const Codec& release_source_codec() {
  return converting_codec<std::string, ReleaseProvenance, parse_provenance, serialize_provenance>();
}

}  // namespace cc::contract
