// Disk space that a node reserves for the case that something else fills the disk: with it the node can still start,
// serve what is published, and accept deletions, which free space. It is allocated to files in the data directory that
// hold no data.
#pragma once

#include <cstdint>

#include "base/system/file.h"

namespace cc::node {

// Call it at the start. Creates the files while there is enough space, and deletes the first one if there is almost
// none. Returns whether this call deleted it.
bool adjust_disk_reserve(const Path& data_dir, std::uint64_t min_free_bytes);

// Call it while the node runs. Returns whether there was still a file to delete.
bool free_disk_reserve_for_deletes(const Path& data_dir);

}  // namespace cc::node
