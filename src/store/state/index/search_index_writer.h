// Maintains the index of a state file. It only reads the state, so no command waits for it.
//
// The index is append-only. Entries for replaced releases and deleted records stay until they make up half of it, or
// until a config becomes secret. Then a new index is built alongside the old one and replaces it.
#pragma once

#include <cstdint>
#include <memory>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::state {

// Not thread-safe.
class SearchIndexWriter {
 public:
  // Tolerates stale entries for an extra `max_stale_bytes` of data, so a small index is not rebuilt constantly.
  explicit SearchIndexWriter(Path state_file, std::uint64_t max_stale_bytes = 4u << 20);
  ~SearchIndexWriter();

  struct Progress {
    std::uint64_t pending_entry_count = 0;  // releases, audit records and revisions not yet indexed
    bool is_rebuilding = false;
  };
  // Indexes one batch, blocking for about a tenth of a second at most. Recreates the index if it is missing, corrupt or
  // from another history. Safe to retry after an error.
  Result<Progress> index_next_batch();
  // Returns the number of entries that the last successful batch does not cover. Reads only the state, so it works
  // while indexing is paused or failing.
  Result<std::uint64_t> count_pending_entries() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cc::state
