// The changed keys of several configs.
#pragma once

#include "contract/record.h"
#include "model/key_summary.h"

namespace cc::contract {

Record describe(Of<SummarizedKey>);
Record describe(Of<KeySummary>);

}  // namespace cc::contract
