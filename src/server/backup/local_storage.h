// Implements Storage on a local directory.
#pragma once

#include <memory>
#include <stop_token>
#include <string_view>

#include "base/system/file.h"
#include "server/backup/storage.h"

namespace cc::backup {

inline constexpr std::string_view kTempSuffix = ".unfinished";  // suffix of a file while it is written

// The directory is created when the first file is stored. A stored file is renamed if possible, and otherwise copied.
// `stop`: see open_storage().
std::shared_ptr<Storage> make_local_storage(const Path& directory, const std::stop_token& stop = {});

StorageFileRef make_local_file_ref(const Path& path);

}  // namespace cc::backup
