#include "server/archive/dump_file.h"

#include <array>
#include <cerrno>
#include <cstring>

#include "base/system/thread_priority.h"
#include "base/text/text.h"
#include "server/archive/errors.h"

namespace cc::archive {
namespace {

constexpr std::size_t kMaxLineBytes = 1u << 30;  // PostgreSQL's limit for a value

std::unexpected<Error> dump_file_error(const MessageArg& operation, const Path& path) {
  return fail(errors::DumpFileFailed{.doing = operation, .path = path.string(), .cause = std::strerror(errno)});
}

}  // namespace

std::unexpected<Error> corrupt_dump_error(const MessageArg& reason) {
  return fail(errors::ArchiveDumpCorrupt{.problem = reason});
}

// The backup itself is compressed. The lightest compression here saves disk space until then.
Result<DumpWriter> DumpWriter::create(const Path& path) {
  GzipFile file(gzopen(path.c_str(), "wb1xe"), &gzclose);
  if (!file) return dump_file_error(errors::DumpFileCreate{}, path);
  return DumpWriter(path, std::move(file));
}

Result<> DumpWriter::write_line(std::string_view line) {
  throttle_background_work();
  if (gzfwrite(line.data(), 1, line.size(), file_.get()) != line.size() || gzputc(file_.get(), '\n') < 0)
    return dump_file_error(errors::DumpFileWrite{}, path_);
  return {};
}

Result<> DumpWriter::finish() {
  if (gzclose(file_.release()) != Z_OK) return dump_file_error(errors::DumpFileWrite{}, path_);
  return {};
}

Result<DumpReader> DumpReader::open(const Path& path) {
  GzipFile file(gzopen(path.c_str(), "rbe"), &gzclose);
  if (!file) return dump_file_error(errors::DumpFileOpen{}, path);
  return DumpReader(std::move(file));
}

Result<std::string> DumpReader::read_line() {
  throttle_background_work();
  std::string line;
  std::array<char, 4096> chunk{};
  while (!line.ends_with('\n')) {
    if (line.size() > kMaxLineBytes) return corrupt_dump_error(errors::DumpLineTooLong{});
    if (gzgets(file_.get(), chunk.data(), static_cast<int>(chunk.size())) == nullptr)
      return corrupt_dump_error(errors::DumpIncomplete{});
    line += chunk.data();
  }
  line.pop_back();
  return line;
}

Result<std::string> DumpReader::read_tagged_line(std::string_view tag) {
  TRY(const std::string line, read_line());
  if (line.substr(0, line.find(' ')) != tag) return corrupt_dump_error(errors::DumpLineMissing{.word = tag});
  return std::string(trim(std::string_view(line).substr(tag.size())));
}

Result<> DumpReader::verify_end() {
  if (gzgetc(file_.get()) >= 0) return corrupt_dump_error(errors::DumpTrailingData{});
  int error = Z_OK;
  gzerror(file_.get(), &error);
  if (error != Z_OK) return corrupt_dump_error(errors::DumpChecksumWrong{});
  return {};
}

}  // namespace cc::archive
