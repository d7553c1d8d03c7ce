// Zip files in memory (libarchive), for export and import.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc {

struct ZipEntry {
  std::string name;  // with '/', relative, no "." or ".." segment
  std::string content;
};

Result<std::string> write_zip(const std::vector<ZipEntry>& entries);

// Writes a zip entry by entry, without a copy of all contents.
class ZipWriter {
 public:
  ZipWriter();
  ~ZipWriter();
  Result<> add(const std::string& name, std::string_view content);
  std::string take_output();     // the bytes written since the last call
  Result<std::string> finish();  // the remaining bytes; call it once, at the end

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// Refuses entries outside of the target directory, and archives that unpack to more than `max_uncompressed_bytes`
// bytes.
Result<std::vector<ZipEntry>> read_zip(std::string_view bytes, std::uint64_t max_uncompressed_bytes);

}  // namespace cc
