// Keeps the run of an older commit from following that of a newer one. See model/pipeline_commit.h.
#pragma once

#include "base/result.h"
#include "store/proto/command.pb.h"

namespace cc::state {

class ApplyContext;

// The handler of the command. Running the stored commit again has no effect.
Result<> apply(ApplyContext& context, const log::RecordPipelineCommit& op);

// Fails with errors::PipelineCommitIsOlder unless log::Command::commit_condition is absent or holds.
Result<> check_commit_condition(ApplyContext& context);

}  // namespace cc::state
