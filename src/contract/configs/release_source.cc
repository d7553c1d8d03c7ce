#include "contract/configs/release_source.h"

namespace cc::contract {
namespace {

Result<std::string> stored_source(const ReleaseSource& source) {
  return source_as_text(source);
}

}  // namespace

Record describe(Of<ReleaseSource> of) {
  using T = ReleaseSource;
  return record(
      of, {.name = "ReleaseSource", .description = "The pipeline that wrote the content. Unknown values are omitted"},
      member<&T::repository>("repository", "Without credentials. A URL only if it begins with http:// or https://")
          .if_set(),
      member<&T::commit>("commit").if_set(), member<&T::run>("run", "The URL of the job").if_set(),
      member<&T::user>("user", "Who started the job").if_set(),
      member<&T::verified>("verified", "true: from the signed token of the job. Otherwise, as reported by the client")
          .if_set());
}

const Type& stored_source_type() {
  return converted<std::string, ReleaseSource, source_in_text, stored_source>();
}

}  // namespace cc::contract
