#include "server/node/data_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <system_error>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <thread>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/node/errors.h"

namespace cc::node {
namespace {

std::string errno_message() {
  return std::system_category().message(errno);
}

// Returns false and sets errno on failure.
bool try_lock_file(int fd, std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds kRetryDelay{20};
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (::flock(fd, LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK || std::chrono::steady_clock::now() >= deadline) return false;
    std::this_thread::sleep_for(kRetryDelay);
  }
  return true;
}

}  // namespace

Result<> check_data_directory_version(const Path& path) {
  constexpr std::string_view kV1LogHeader = "config-center log 3\n";
  // An interrupted restore leaves its log at the second path, and the next start would move it to the first.
  for (const char* file : {"raft/node", "restoring/raft/node"}) {
    if (read_file(path / file).value_or("").starts_with(kV1LogHeader))
      return fail(errors::DataDirectoryTooOld{.directory = (path / "").parent_path().string()});  // no final slash
  }
  return {};
}

Result<DataDirectory> DataDirectory::open(const Path& path, std::chrono::milliseconds lock_timeout) {
  if (auto created = make_directories(path, 0700); !created) {
    return fail(errors::DataDirectoryUnusable{.cause = created.error()});
  }
  const Path file = path / "lock";
  const int fd = ::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return fail(errors::DataDirectoryNotWritable{.directory = path.string(), .cause = errno_message()});
  DataDirectory directory(path, UniqueFd(fd));
  if (!try_lock_file(fd, lock_timeout)) {
    if (errno != EWOULDBLOCK) {
      return fail(errors::DataDirectoryLockFailed{.file = file.string(), .cause = errno_message()});
    }
    const std::string holder = read_file(file).value_or("");
    return holder.empty() ? fail(errors::DataDirectoryInUse{.directory = path.string()})
                          : fail(errors::DataDirectoryInUseByProcess{.directory = path.string(), .pid = trim(holder)});
  }
  const std::string pid = fmt::format("{}\n", ::getpid());
  // The file is only used for the message above, so a full disk must not prevent the start.
  if (::ftruncate(fd, 0) != 0 || ::pwrite(fd, pid.data(), pid.size(), 0) < 0) errno = 0;
  return directory;
}

}  // namespace cc::node
