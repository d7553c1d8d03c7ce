// Multipart uploads: only one part is in memory at a time. Internal to src/server/backup.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/system/file.h"
#include "server/backup/errors.h"
#include "server/backup/storage.h"

namespace cc::backup {

inline constexpr std::uint64_t kPartSize = 8u << 20;

// The part size for a file with at most `max_parts` parts.
inline std::uint64_t part_size(std::uint64_t bytes, std::uint64_t max_parts) {
  const std::uint64_t least = (bytes + max_parts - 1) / max_parts;
  return std::max(kPartSize, (least + kPartSize - 1) / kPartSize * kPartSize);
}

// Uploads a file in one request if it is not larger than one part. For a larger file, calls `in_parts` with its size.
inline Result<> put_small_or(Storage& to, const std::string& name, const Path& from, const Progress& progress,
                             const std::function<Result<>(std::uint64_t bytes)>& in_parts) {
  std::error_code error;
  const std::uint64_t bytes = std::filesystem::file_size(from, error);
  if (error) return fail(errors::BackupFileNotRead{.file = from.string(), .cause = error.message()});
  if (bytes > kPartSize) return in_parts(bytes);
  TRY(const std::string content, read_file(from));
  TRYV(to.put_text(name, content));
  if (progress) progress(bytes, bytes);
  return {};
}

// Calls `take` for each part, with its offset. All parts except the last have this size.
inline Result<> in_parts(const Path& file, std::uint64_t size,
                         const std::function<Result<>(std::uint64_t offset, std::string_view part)>& take) {
  TRY(OpenFile from, OpenFile::open(file));
  std::string part;
  for (std::uint64_t offset = 0;; offset += part.size()) {
    part.resize(size);
    std::size_t got = 0;
    while (got < part.size()) {
      TRY(const std::size_t more, from.read(part.data() + got, part.size() - got));
      if (more == 0) break;
      got += more;
    }
    part.resize(got);
    if (part.empty()) return {};
    TRYV(take(offset, part));
    if (part.size() < size) return {};
  }
}

}  // namespace cc::backup
