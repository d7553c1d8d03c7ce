// The table `compressed_content`: the larger contents of releases (decision 0044). The newest content of a config is
// compressed alone, an older one as its difference from the next.
//
// Which releases have a row is the same on all nodes. The rows are not: they depend on the version of zstd.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "model/types.h"
#include "store/state/sqlite/database.h"

namespace cc::state {

// To read any content takes one frame and at most so many differences.
constexpr std::uint64_t kMostDifferences = 31;

// Whether its content belongs into this table. A secret is never compressed: the size would tell something about it.
bool is_stored_compressed(std::uint64_t size, bool secret);

// Adds the content of the release `id`.
// `previous`: the release before it in the same config, if that has a row. It becomes a difference if that is smaller.
void add_compressed_content(Database& db, std::uint64_t id, std::string_view content,
                            std::optional<std::uint64_t> previous);

// Deletes the content of the release `id`, if it has a row. All other contents stay readable.
// requires: the release is still in its table
void delete_compressed_content(Database& db, std::uint64_t id);

// The frame of a content that is compressed alone, else "".
std::string frame_of_content(Database& db, std::uint64_t id);

// Remembers the last content, so that going through the versions of a config from the newest takes one step each.
// Use it within one transaction.
class CompressedContents {
 public:
  explicit CompressedContents(Database& db) : db_(db) {}

  // Null if a row is missing or cannot be decompressed. Damage can also give wrong bytes: compare them with the
  // checksum of the release. Valid until the next call.
  const std::string* read(std::uint64_t id);

 private:
  Database& db_;
  std::uint64_t last_id_ = 0;
  std::optional<std::string> last_;
};

}  // namespace cc::state
