#include "contract/changes/change_status.h"

namespace cc::contract {

const Codec& get_codec(TypeTag<ChangeState>) {
  return lenient_enum_codec<ChangeState::closed, ChangeState::open>();
}

const Codec& get_codec(TypeTag<ChangeKind>) {
  return lenient_enum_codec<ChangeKind::restore, ChangeKind::publish>();
}

RecordDescriptor describe(TypeTag<ChangeStatus> tag) {
  using T = ChangeStatus;
  return make_descriptor(
      tag,
      {.name = "ChangeStatus",
       .description = "A change that is not published yet. GET /v1/changes/{number} returns its outcome"},
      member<&T::number>("number", "0 in a dry run"), member<&T::environment>("environment"),
      member<&T::application>("application"), member<&T::state>("state"),
      member<&T::blocked_by>("blocked_by", "The change that it waits for").omit_empty());
}

}  // namespace cc::contract
