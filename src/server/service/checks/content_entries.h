// Lists and edits the keys of contents that the caller sends.
#pragma once

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/entries.h"
#include "server/service/context.h"

namespace cc::service {

// Requires the permission to read in any scope: it reads and stores nothing, and viewers see tables too. The errors of
// single items are part of the response. They can quote a secret, and so must not become errors that are logged.
Task<Result<contract::ListEntriesResponse>> list_content_entries(ServiceContext& services, const RequestContext& ctx,
                                                                 contract::ListEntriesRequest request);

}  // namespace cc::service
