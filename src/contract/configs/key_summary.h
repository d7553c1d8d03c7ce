// The changed keys of several configs.
#pragma once

#include "contract/record.h"
#include "model/key_summary.h"

namespace cc::contract {

RecordDescriptor describe(TypeTag<KeyChangeSummary>);
RecordDescriptor describe(TypeTag<KeyDiffSummary>);

}  // namespace cc::contract
