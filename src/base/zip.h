// Reads and writes zip archives in memory with libarchive, for export and import.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc {

struct ZipEntry {
  std::string name;  // A relative, '/'-separated path without "." or ".." segments.
  std::string content;
};

Result<std::string> write_zip(const std::vector<ZipEntry>& entries);

// Streams a zip archive entry by entry, so that it need not be in memory all at once. Not thread-safe.
class ZipWriter {
 public:
  ZipWriter();
  ~ZipWriter();
  Result<> add(const std::string& name, std::string_view content);
  std::string take_output();     // Returns the bytes produced since the previous call.
  Result<std::string> finish();  // Ends the archive and returns the remaining bytes. Call it once.

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// Returns the files in an archive. Fails if it is malformed, unpacks to more than `max_uncompressed_bytes`, or contains
// a special file or a path that could escape the target directory.
Result<std::vector<ZipEntry>> read_zip(std::string_view bytes, std::uint64_t max_uncompressed_bytes);

}  // namespace cc
