// Checksums of all pages of a state file and of its write-ahead log: a VFS of SQLite writes them into the reserved
// bytes at the end of each page, and verifies them at each read. A wrong checksum is SQLITE_CORRUPT, and is reported to
// CorruptionListener.
//
// Other programs, such as sqlite3, can read and checkpoint the file. A page that they change counts as corrupt.
#pragma once

#include "base/system/file.h"

namespace cc::state {

// A new file must get this layout before its first page is written.
inline constexpr int kPageBytes = 4096, kReservedPageBytes = 16;

// The name of the VFS, which the first call registers.
const char* page_checksum_vfs_name();

// Whether a crash has left a write-ahead log that is corrupt in a part that was already checkpointed. SQLite would
// silently use the frames before the damage together with newer pages of the file. Damage in a later part only removes
// the latest transactions, as a power failure does. requires: no connection writes to the file
bool has_corrupt_checkpointed_frames(const Path& file);

}  // namespace cc::state
