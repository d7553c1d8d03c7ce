// Decides for each application of an import whether its files are published, reviewed or refused, and submits them.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/context.h"
#include "server/service/transfer/import.h"
#include "server/service/transfer/import_plan.h"

namespace cc::service {

// Adds the outcome to `result`. A dry run only checks the commands, and returns a refusal as
// ImportResult::dry_run_rejection. If the plan has an export conflict, it succeeds only as the repetition of a request.
Task<Result<>> run_import(ServiceContext& services, const RequestContext& ctx, const ImportParams& params,
                          const ImportPlan& plan, ImportResult& result);

}  // namespace cc::service
