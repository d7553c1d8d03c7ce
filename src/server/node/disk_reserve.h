// Two placeholder files in the data directory reserve space in case something else fills the disk. One lets the node
// still start and serve. The other lets it accept deletions, which free more space.
#pragma once

#include <cstdint>

#include "base/system/file.h"

namespace cc::node {

// Call it at startup. Creates the files if there is ample space above `min_free_bytes`, or deletes the startup reserve
// if the disk is almost full. Returns true if it deleted the file.
bool create_or_release_disk_reserve(const Path& data_dir, std::uint64_t min_free_bytes);

// Releases the reserve for deletions while the node runs. Returns false if there was none left.
bool free_disk_reserve_for_deletes(const Path& data_dir);

}  // namespace cc::node
