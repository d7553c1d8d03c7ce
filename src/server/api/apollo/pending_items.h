// A config has one draft. While that is another author's, the unreleased items of a caller of the Open API wait in an
// open change of its own, so that neither publishes the edits of the other.
#pragma once

#include <optional>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "model/changes/change.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::api::apollo {

struct PendingItems {
  ChangeNumber change = 0;  // 0 if they are not saved yet
  Revision change_revision = 0;
  Revision base_revision = 0;  // of the release or tombstone that `text` is based on, or 0
  bool is_base_published = false;
  ConfigFormat format = ConfigFormat::properties;
  std::string text{};  // the whole config
  Timestamp modified_at{};
};

// Returns the caller's items, merged with the published release, or nullopt if it has no such change. Fails with
// conflict if they cannot be merged.
Task<Result<std::optional<PendingItems>>> read_pending_items(service::ServiceContext& services,
                                                             const service::RequestContext& ctx,
                                                             const ConfigAddress& address);

// Returns false, and keeps nothing, if the items or the config have changed since they were read.
Task<Result<bool>> save_pending_items(service::ServiceContext& services, const service::RequestContext& ctx,
                                      const ConfigAddress& address, PendingItems items, bool allow_empty);

// Closes the change of released items. If that fails, it stays open with edits that the config already has.
Task<> close_pending_items(service::ServiceContext& services, service::RequestContext ctx, const PendingItems& items);

}  // namespace cc::api::apollo
