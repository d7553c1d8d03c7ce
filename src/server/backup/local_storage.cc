#include "server/backup/local_storage.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "base/async/check_stop.h"
#include "base/system/errors.h"
#include "base/system/unique_fd.h"
#include "server/backup/errors.h"

namespace cc::backup {
namespace {

constexpr std::chrono::hours kTempFileTtl{24};

template <class Reason>
std::unexpected<Error> file_error(const Path& file, const std::error_code& error) {
  return fail(error == std::errc::no_such_file_or_directory ? Code::not_found : Code::unavailable,
              Reason{file.string(), error.message()});
}

class LocalStorage final : public Storage {
 public:
  LocalStorage(Path path, std::stop_token stop) : path_(std::move(path)), stop_(std::move(stop)) {}

  std::string location(const std::string& name) const override { return (path_ / name).string(); }

  Result<std::vector<FileInfo>> list_files() override {
    std::vector<FileInfo> files;
    std::error_code error;
    for (std::filesystem::directory_iterator it(path_, error), end; !error && it != end; it.increment(error)) {
      std::error_code entry_error;
      const std::uint64_t bytes = it->file_size(entry_error);
      std::string name = it->path().filename().string();
      if (!entry_error && !name.ends_with(kTempSuffix)) files.push_back({.name = std::move(name), .size_bytes = bytes});
    }
    if (error && error != std::errc::no_such_file_or_directory)
      return file_error<errors::BackupFileNotRead>(path_, error);
    return files;
  }

  Result<std::string> read_range(const std::string& name, std::uint64_t offset, std::size_t size) override {
    TRYV(check_not_stopped(stop_));
    const Path file = path_ / name;
    const UniqueFd fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (fd.get() < 0) return file_error<errors::BackupFileNotOpened>(file, {errno, std::generic_category()});
    std::string out(size, '\0');
    std::size_t total = 0;
    ssize_t count = 1;
    while (total < size && count > 0) {
      count = ::pread(fd.get(), out.data() + total, size - total, static_cast<off_t>(offset + total));
      if (count > 0) total += static_cast<std::size_t>(count);
    }
    if (count < 0) return file_error<errors::BackupFileNotRead>(file, {errno, std::generic_category()});
    out.resize(total);
    return out;
  }

  Result<> put_file(const std::string& name, const Path& source_file, const ProgressCallback& on_progress) override {
    TRYV(make_directories(path_, 0700));
    std::error_code error;
    const std::uint64_t bytes = std::filesystem::file_size(source_file, error);
    std::filesystem::rename(source_file, path_ / name, error);
    if (error) {  // the destination is on another file system
      const Path temp_file = path_ / (name + std::string(kTempSuffix));
      std::filesystem::remove(temp_file, error);
      TRYV(copy_file(source_file, temp_file, 0600, stop_));
      TRYV(move_file(temp_file, path_ / name));
    }
    if (on_progress) on_progress(bytes, bytes);
    return sync_directory(path_);
  }

  Result<> put_text(const std::string& name, const std::string& text) override {
    return write_file(path_ / name, text, 0600);
  }

  Result<> remove(const std::string& name) override {
    std::error_code error;
    std::filesystem::remove(path_ / name, error);
    if (error) return file_error<errors::FileRemoveFailed>(path_ / name, error);
    return {};
  }

  Result<> remove_stale_uploads() override {
    std::error_code error;
    const auto now = std::filesystem::file_time_type::clock::now();
    for (std::filesystem::directory_iterator it(path_, error), end; !error && it != end; it.increment(error)) {
      std::error_code entry_error;
      if (it->path().extension() == kTempSuffix && it->last_write_time(entry_error) + kTempFileTtl < now &&
          !entry_error)
        std::filesystem::remove(it->path(), entry_error);
    }
    return {};
  }

 private:
  const Path path_;
  const std::stop_token stop_;
};

}  // namespace

std::shared_ptr<Storage> make_local_storage(const Path& directory, const std::stop_token& stop) {
  return std::make_shared<LocalStorage>(directory, stop);
}

StorageFileRef make_local_file_ref(const Path& path) {
  return {.storage = make_local_storage(path.has_parent_path() ? path.parent_path() : Path(".")),
          .name = path.filename().string()};
}

}  // namespace cc::backup
