// Divides a large import among commands. The log applies one command at a time, so all other writes wait for each.
#pragma once

#include <cstddef>
#include <vector>

#include "server/identity/caller.h"
#include "server/service/transfer/import_file.h"

namespace cc::service {

using ImportFiles = std::vector<const ImportFile*>;

// An import that changes up to this many configs is one revision.
inline constexpr std::size_t kMaxChangesOfUndividedImport = 1000;

// Returns the files of each command: none for no files, and one unless they change more configs than the limit above.
// An application is never divided. The shared one comes first, because the others may refer to its configs. Which
// applications share a batch depends only on the names of the files, so a retry gets the same batches.
std::vector<ImportFiles> divide_import(const identity::Caller& caller, const ImportFiles& files);

}  // namespace cc::service
