// An SQLite VFS that checksums every page of a state file and its write-ahead log. It stores the checksum in the
// reserved bytes at the end of the page and verifies it on every read. A mismatch fails with SQLITE_CORRUPT and is
// reported to CorruptionListener.
//
// Other programs, such as sqlite3, can read and checkpoint the file, but any page that they modify counts as corrupt.
#pragma once

#include "base/system/file.h"

namespace cc::state {

// A new file must get this layout before its first page is written.
inline constexpr int kSqlitePageBytes = 4096, kReservedPageBytes = 16;

// Returns the name of the VFS, registering it on the first call. Thread-safe.
const char* page_checksum_vfs_name();

// Returns true if a crash left a write-ahead log that is corrupt in an already checkpointed part. SQLite would silently
// mix the frames before the corruption with newer pages of the file. Corruption further on only loses the latest
// transactions, like a power failure.
//
// Nothing may be writing the file, and this process must not have it open: closing the descriptors used here would
// release SQLite's POSIX locks.
bool has_corrupt_checkpointed_wal_frames(const Path& file);

}  // namespace cc::state
