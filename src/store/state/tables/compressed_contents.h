// The table `compressed_content`: the larger contents of releases (decision 0044). The latest content of a config is
// compressed alone, an older one as its difference from the next.
//
// The rows are not the same on all nodes: they depend on the version of zstd, and on when a node got this table.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "model/types.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// To read any content takes one frame and at most so many differences.
constexpr std::uint64_t kMaxDeltaChainLength = 31;

// Whether its content belongs into this table. A secret is never compressed: the size would tell something about it.
bool is_compressible(std::uint64_t size_bytes, bool secret);
// Nor is a content with encrypted values: a rotation finds and replaces them in the table `release`.
bool should_compress(std::string_view content, bool secret);

// Adds the content of the release `release_id`.
// `previous_release_id`: the release before it in the same config, if that may have a row. It becomes a difference if
// that is smaller.
void add_compressed_content(Database& db, std::uint64_t release_id, std::string_view content,
                            std::optional<std::uint64_t> previous_release_id);

// Deletes the content of the release `release_id`, if it has a row. All other contents stay readable.
// requires: the release is still in its table
void delete_compressed_content(Database& db, std::uint64_t release_id);

// Remembers the last content, so that going through the versions of a config from the latest takes one step each.
// Use it within one transaction.
class CompressedContentReader {
 public:
  explicit CompressedContentReader(Database& db) : db_(db) {}

  // Null if a row is missing or cannot be decompressed. Damage can also give wrong bytes: compare them with the
  // checksum of the release. Valid until the next call.
  const std::string* read(std::uint64_t release_id);
  // The frame of that content, if it has just been read and is compressed alone; else empty.
  std::string_view cached_frame(std::uint64_t release_id) const {
    return release_id == last_id_ ? last_frame_ : std::string_view();
  }

 private:
  Database& db_;
  std::uint64_t last_id_ = 0;
  std::optional<std::string> last_content_;
  std::string last_frame_;
};

}  // namespace cc::state
