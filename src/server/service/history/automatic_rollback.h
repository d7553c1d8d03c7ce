// What the leader must know before it takes a change back without a person. Going back is a change too, and can do
// harm.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

struct RollbackRisks {
  bool has_conflict = false;           // A later change has edited the same keys, or cannot be merged with it.
  Revision later_revision = 0;         // The latest publish of its configs after its own, or 0. A rollback keeps those.
  bool is_secret = false;              // It edits a secret config, or may have replaced a password.
  bool has_address = false;            // It changes where work goes.
  bool has_only_restart_keys = false;  // No program uses any of it before a restart.
};

// For a change that is published or in progress.
Task<Result<RollbackRisks>> find_rollback_risks(ServiceContext& services, ChangeNumber number);

// Returns true if the edit of a key may send work to another place. It errs on the side of true.
bool changes_address(std::string_view key, std::string_view before, std::string_view after);

}  // namespace cc::service
