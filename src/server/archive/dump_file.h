// The file of a dump: lines of text, compressed with gzip. Only for src/server/archive.
//
//   schema 1               the version of the schema
//   months 2026-10 2026-11 the months that have audit records
//   table release          for each table: its name, one JSON object for each row, and their number
//   {"id":1,"key":…}
//   rows 1
//
// PostgreSQL converts the rows to JSON and back, in the same way in all its versions.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <zlib.h>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::archive {

using GzipFile = std::unique_ptr<gzFile_s, decltype(&gzclose)>;

class DumpWriter {
 public:
  static Result<DumpWriter> create(const Path& path);

  Result<> write_line(std::string_view line);
  Result<> finish();  // call it once, at the end

 private:
  DumpWriter(Path path, GzipFile file) : path_(std::move(path)), file_(std::move(file)) {}
  Path path_;
  GzipFile file_;
};

// Reads a dump line by line. Malformed content fails with corruption.
class DumpReader {
 public:
  static Result<DumpReader> open(const Path& path);

  Result<std::string> read_line();
  // Reads a line that begins with this word, and returns what follows it.
  Result<std::string> read_tagged_line(std::string_view tag);
  // Checks that no lines remain and that the checksum matches.
  Result<> verify_end();

 private:
  explicit DumpReader(GzipFile file) : file_(std::move(file)) {}
  GzipFile file_;
};

std::unexpected<Error> corrupt_dump_error(const MessageArg& reason);

}  // namespace cc::archive
