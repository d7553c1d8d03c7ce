#include "server/node/data_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <system_error>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <thread>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/errors.h"
#include "server/node/errors.h"
#include "store/state/sqlite/schema_version.h"

namespace cc::node {
namespace {

// Marks a folder of a released version. It identifies the log when the state is missing.
constexpr std::string_view kFormatFile = "format";

bool has_entry(const Path& folder, std::string_view name) {
  std::error_code error;
  return std::filesystem::exists(folder / name, error);
}

// A folder without files is not a log: it may be the mount point of a new disk.
bool has_files(const Path& folder) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; at != end; at.increment(error)) {
    if (at->is_regular_file(error)) return true;
  }
  return false;
}

std::string system_message() {
  return std::system_category().message(errno);
}

// Returns false and sets errno on failure.
bool lock_within(int fd, std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds kPause{20};
  const auto until = std::chrono::steady_clock::now() + timeout;
  while (::flock(fd, LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK || std::chrono::steady_clock::now() >= until) return false;
    std::this_thread::sleep_for(kPause);
  }
  return true;
}

}  // namespace

Result<> check_folder_format(const Path& path) {
  const state::FileOrigin origin = state::origin_of(path / "state.db");
  const bool has_log = has_files(path / "raft") || has_files(path / "restoring" / "raft");
  if (origin == state::FileOrigin::unreleased ||
      (origin == state::FileOrigin::unknown && has_log && !has_entry(path, kFormatFile))) {
    return fail(errors::UnreleasedFormat{.what = errors::UnreleasedDataFolder{.path = path.string()},
                                         .target = errors::IntoEmptyNode{}});
  }
  return {};
}

Result<DataFolder> DataFolder::open(const Path& path, std::chrono::milliseconds timeout) {
  TRYV(check_folder_format(path));
  if (auto made = make_directories(path, 0700); !made) {
    return fail(errors::DataFolderUnusable{.cause = made.error()});
  }
  const Path file = path / "lock";
  const int fd = ::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return fail(errors::DataFolderNotWritable{.folder = path.string(), .cause = system_message()});
  DataFolder folder(path, fd);
  if (!lock_within(fd, timeout)) {
    if (errno != EWOULDBLOCK) {
      return fail(errors::DataFolderLockFailed{.file = file.string(), .cause = system_message()});
    }
    const std::string holder = read_file(file).value_or("");
    return holder.empty() ? fail(errors::DataFolderInUse{.folder = path.string()})
                          : fail(errors::DataFolderInUseByProcess{.folder = path.string(), .pid = trim(holder)});
  }
  const std::string pid = fmt::format("{}\n", ::getpid());
  // The file is only used for the message above, so a full disk must not prevent the start.
  if (::ftruncate(fd, 0) != 0 || ::pwrite(fd, pid.data(), pid.size(), 0) < 0) errno = 0;
  if (!has_entry(path, kFormatFile)) TRYV(write_file(path / kFormatFile, "1\n", 0600));
  return folder;
}

DataFolder::~DataFolder() {
  if (lock_ >= 0) ::close(lock_);
}

}  // namespace cc::node
