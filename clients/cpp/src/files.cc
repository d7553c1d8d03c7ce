#include "files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>

namespace config_center::detail {
namespace {

std::optional<std::string> read_and_close(int fd) {
  std::string content;
  char buffer[16384];
  ssize_t size = 0;
  while ((size = ::read(fd, buffer, sizeof buffer)) > 0) {
    content.append(buffer, static_cast<std::size_t>(size));
  }
  ::close(fd);
  if (size < 0) return std::nullopt;
  return content;
}

}  // namespace

std::optional<std::string> read_file(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return std::nullopt;
  return read_and_close(fd);
}

std::optional<std::string> read_private_file(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
  if (fd < 0) return std::nullopt;
  struct stat status = {};
  if (::fstat(fd, &status) == 0 && S_ISREG(status.st_mode) && status.st_uid == ::geteuid()) {
    return read_and_close(fd);
  }
  ::close(fd);
  return std::nullopt;
}

void write_private_file(const std::string& path, const std::string& content) {
  for (auto slash = path.find('/', 1); slash != std::string::npos; slash = path.find('/', slash + 1)) {
    ::mkdir(path.substr(0, slash).c_str(), 0700);  // If a directory is missing afterwards, mkostemp fails.
  }
  std::string temp_path = path + ".XXXXXX";
  const int fd = ::mkostemp(temp_path.data(), O_CLOEXEC);
  if (fd < 0) throw std::system_error(errno, std::generic_category(), path);
  std::size_t written = 0;
  while (written < content.size()) {
    const ssize_t size = ::write(fd, content.data() + written, content.size() - written);
    if (size < 0) break;
    written += static_cast<std::size_t>(size);
  }
  const bool ok = written == content.size() && ::fsync(fd) == 0 && ::rename(temp_path.c_str(), path.c_str()) == 0;
  const int error = errno;
  ::close(fd);
  if (ok) return;
  ::unlink(temp_path.c_str());
  throw std::system_error(error, std::generic_category(), path);
}

}  // namespace config_center::detail
