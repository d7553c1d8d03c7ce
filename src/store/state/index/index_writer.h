// Writes the index of a state file. One thread at a time; it only reads the state, so no command waits for it.
//
// Entries are only added. Those of replaced releases and deleted records stay until they are half of the index, or
// until a config becomes secret. Then a new index is built beside the old one, and takes its place.
#pragma once

#include <cstdint>
#include <memory>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::state {

class IndexWriter {
 public:
  // `max_stale_bytes`: the entries of so many bytes may be outdated in any case.
  explicit IndexWriter(Path state_file, std::uint64_t max_stale_bytes = 4u << 20);
  ~IndexWriter();

  struct Progress {
    std::uint64_t pending_entry_count = 0;  // releases, audit records and revisions that the index lacks
    bool is_rebuilding = false;
    std::uint64_t revision = 0;  // of the state
  };
  // Works for some tens of milliseconds at most. Creates the index if it is missing, corrupt, or of another history.
  // Call it again after an error.
  Result<Progress> index_next_batch();
  // Progress::lag for a time without steps: it counts from the last one that has succeeded. Reads only the state.
  Result<std::uint64_t> count_pending_entries() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::state
