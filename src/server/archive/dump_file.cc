#include "server/archive/dump_file.h"

#include <array>
#include <cerrno>
#include <cstring>

#include "base/system/thread_priority.h"
#include "base/text/text.h"
#include "server/archive/errors.h"

namespace cc::archive {
namespace {

constexpr std::size_t kLongestLine = 1u << 30;  // PostgreSQL's limit for a value

std::unexpected<Error> file_failed(const ErrorValue& doing, const Path& path) {
  return fail(errors::DumpFileFailed{.doing = doing, .path = path.string(), .cause = std::strerror(errno)});
}

}  // namespace

std::unexpected<Error> damaged_dump(const ErrorValue& why) {
  return fail(errors::ArchiveDumpDamaged{.problem = why});
}

// The backup itself is compressed. The lightest compression here saves disk space until then.
Result<DumpWriter> DumpWriter::create(const Path& path) {
  GzipFile file(gzopen(path.c_str(), "wb1xe"), &gzclose);
  if (!file) return file_failed(errors::DumpFileCreate{}, path);
  return DumpWriter(path, std::move(file));
}

Result<> DumpWriter::write_line(std::string_view line) {
  throttle_background_work();
  if (gzfwrite(line.data(), 1, line.size(), file_.get()) != line.size() || gzputc(file_.get(), '\n') < 0)
    return file_failed(errors::DumpFileWrite{}, path_);
  return {};
}

Result<> DumpWriter::finish() {
  if (gzclose(file_.release()) != Z_OK) return file_failed(errors::DumpFileWrite{}, path_);
  return {};
}

Result<DumpReader> DumpReader::open(const Path& path) {
  GzipFile file(gzopen(path.c_str(), "rbe"), &gzclose);
  if (!file) return file_failed(errors::DumpFileOpen{}, path);
  return DumpReader(std::move(file));
}

Result<std::string> DumpReader::read_line() {
  throttle_background_work();
  std::string line;
  std::array<char, 4096> piece{};
  while (!line.ends_with('\n')) {
    if (line.size() > kLongestLine) return damaged_dump(errors::DumpLineTooLong{});
    if (gzgets(file_.get(), piece.data(), static_cast<int>(piece.size())) == nullptr)
      return damaged_dump(errors::DumpIncomplete{});
    line += piece.data();
  }
  line.pop_back();
  return line;
}

Result<std::string> DumpReader::read_after(std::string_view word) {
  TRY(const std::string line, read_line());
  if (line.substr(0, line.find(' ')) != word) return damaged_dump(errors::DumpLineMissing{.word = word});
  return std::string(trim(std::string_view(line).substr(word.size())));
}

Result<> DumpReader::finish() {
  if (gzgetc(file_.get()) >= 0) return damaged_dump(errors::DumpTrailingData{});
  int error = Z_OK;
  gzerror(file_.get(), &error);
  if (error != Z_OK) return damaged_dump(errors::DumpChecksumWrong{});
  return {};
}

}  // namespace cc::archive
