#include "server/archive/dump_file.h"

#include <array>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>

#include "base/system/thread_priority.h"
#include "base/text/text.h"

namespace cc::archive {
namespace {

constexpr std::size_t kLongestLine = 1u << 30;  // PostgreSQL's limit for a value

std::unexpected<Error> file_failed(std::string_view doing, const Path& path) {
  return fail(Code::unavailable, fmt::format("cannot {} {}: {}", doing, path.string(), std::strerror(errno)));
}

}  // namespace

std::unexpected<Error> damaged_dump(std::string_view why) {
  return fail(Code::corruption, fmt::format("the dump of the archive is damaged: {}. Use another backup", why));
}

// The backup itself is compressed. The lightest compression here saves disk space until then.
Result<DumpWriter> DumpWriter::create(const Path& path) {
  GzipFile file(gzopen(path.c_str(), "wb1xe"), &gzclose);
  if (!file) return file_failed("create", path);
  return DumpWriter(path, std::move(file));
}

Result<> DumpWriter::write_line(std::string_view line) {
  throttle_background_work();
  if (gzfwrite(line.data(), 1, line.size(), file_.get()) != line.size() || gzputc(file_.get(), '\n') < 0)
    return file_failed("write", path_);
  return {};
}

Result<> DumpWriter::finish() {
  if (gzclose(file_.release()) != Z_OK) return file_failed("write", path_);
  return {};
}

Result<DumpReader> DumpReader::open(const Path& path) {
  GzipFile file(gzopen(path.c_str(), "rbe"), &gzclose);
  if (!file) return file_failed("open", path);
  return DumpReader(std::move(file));
}

Result<std::string> DumpReader::read_line() {
  throttle_background_work();
  std::string line;
  std::array<char, 4096> piece{};
  while (!line.ends_with('\n')) {
    if (line.size() > kLongestLine) return damaged_dump("a line is too long");
    if (gzgets(file_.get(), piece.data(), static_cast<int>(piece.size())) == nullptr)
      return damaged_dump("it is incomplete");
    line += piece.data();
  }
  line.pop_back();
  return line;
}

Result<std::string> DumpReader::read_after(std::string_view word) {
  TRY(const std::string line, read_line());
  if (line.substr(0, line.find(' ')) != word) return damaged_dump(fmt::format("the line \"{}\" is missing", word));
  return std::string(trim(std::string_view(line).substr(word.size())));
}

Result<> DumpReader::finish() {
  if (gzgetc(file_.get()) >= 0) return damaged_dump("it has data after its last table");
  int error = Z_OK;
  gzerror(file_.get(), &error);
  if (error != Z_OK) return damaged_dump("its checksum is wrong or missing");
  return {};
}

}  // namespace cc::archive
