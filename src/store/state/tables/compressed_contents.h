// Stores large release contents in the table `compressed_content` (decision 0044). A config's latest content is a
// standalone zstd frame, and older ones are reverse deltas against their successor.
//
// The rows are not replicated: they depend on the zstd version, and on when a node got this table.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "model/types.h"
#include "store/state/apply/latest_release_cache.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// Reading any content takes one standalone frame and at most this many deltas.
constexpr std::uint64_t kMaxDeltaChainLength = 31;

// Returns true if the content belongs in the table. Secrets never do, because the compressed size would leak
// information. Nor do contents with encrypted values, which a key rotation must find and replace in the table
// `release`.
bool should_compress(std::string_view content, bool is_secret);

// Stores the content of a release, and returns its zstd frame. The config's previous release is converted to a delta if
// this saves enough space.
std::string add_compressed_content(Database& db, std::uint64_t release_id, std::string_view content,
                                   const std::optional<LatestRelease>& previous_release);

// Deletes the release's content, if it has a row. A delta based on it is first made standalone, so all other contents
// stay readable. Call it before deleting the row in `release`.
void delete_compressed_content(Database& db, std::uint64_t release_id);

// Caches the last content, so that reading a config's releases from latest to oldest decodes one frame each. Use it
// within one transaction. Not thread-safe; `db` must outlive it.
class CompressedContentReader {
 public:
  explicit CompressedContentReader(Database& db) : db_(db) {}

  // Returns the content, valid until the next call, or null if a row is missing or cannot be decompressed. Corruption
  // can also produce wrong bytes, so the caller must verify the release's checksum.
  const std::string* read(std::uint64_t release_id);
  // Returns the zstd frame of the content just read if it is standalone, and "" otherwise.
  std::string_view cached_zstd_frame(std::uint64_t release_id) const {
    return release_id == last_id_ ? last_frame_ : std::string_view();
  }

 private:
  Database& db_;
  std::uint64_t last_id_ = 0;
  std::optional<std::string> last_content_;
  std::string last_frame_;
};

}  // namespace cc::state
