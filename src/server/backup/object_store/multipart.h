// Multipart uploads: only one part is in memory at a time. Internal to src/server/backup.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::backup {

inline constexpr std::uint64_t kMinPartBytes = 8u << 20;

// The part size for a file with at most `max_parts` parts.
inline std::uint64_t compute_part_size(std::uint64_t file_bytes, std::uint64_t max_parts) {
  const std::uint64_t min_size = (file_bytes + max_parts - 1) / max_parts;
  return std::max(kMinPartBytes, (min_size + kMinPartBytes - 1) / kMinPartBytes * kMinPartBytes);
}

// Calls `callback` for each part, with its offset. All parts except the last have this size.
inline Result<> for_each_file_part(
    const Path& file, std::uint64_t part_bytes,
    const std::function<Result<>(std::uint64_t offset, std::string_view part)>& callback) {
  TRY(FileReader source, FileReader::open(file));
  std::string part;
  for (std::uint64_t offset = 0;; offset += part.size()) {
    part.resize(part_bytes);
    std::size_t total = 0;
    while (total < part.size()) {
      TRY(const std::size_t count, source.read(part.data() + total, part.size() - total));
      if (count == 0) break;
      total += count;
    }
    part.resize(total);
    if (part.empty()) return {};
    TRYV(callback(offset, part));
    if (part.size() < part_bytes) return {};
  }
}

}  // namespace cc::backup
