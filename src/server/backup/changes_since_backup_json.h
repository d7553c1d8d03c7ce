// The changes since a backup as a JSON file, which is given to all nodes when the backup is restored.
#pragma once

#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "base/result.h"
#include "store/state/restore/restore.h"

namespace cc::backup {

// The present must be encrypted, as node::read_changes_since_backup() returns them.
boost::json::object to_json(const state::ChangesSinceBackup& changes);
// Fails with invalid_argument if `text` was not produced by to_json().
Result<state::ChangesSinceBackup> parse_changes_since_backup(std::string_view text);

}  // namespace cc::backup
