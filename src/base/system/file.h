// Blocking file I/O. The classes are movable and not thread-safe.
//
// Errors include the path. A failed system call generally maps to not_found (ENOENT), already_exists (EEXIST),
// unavailable (no permission, or a full, read-only or failing disk), or otherwise internal.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"

namespace cc {

using Path = std::filesystem::path;

Result<std::string> read_file(const Path& path);

// Replaces a file atomically and durably, by syncing and renaming a temporary file. Readers see either the old or the
// new content. The umask does not apply to `mode`. For paths chosen by the user, use OutputFile instead.
Result<> write_file(const Path& path, std::string_view content, unsigned mode = 0644);

// Appends to a file, creating it if needed, and syncs it. If that fails, tries to truncate it to its previous length.
Result<> append_to_file(const Path& path, std::string_view bytes, unsigned mode);

// Streams a file through `on_chunk`. Each chunk is valid only during the call. Fails with unavailable if a stop is
// requested.
Result<> read_file_in_chunks(const Path& path, const std::function<void(std::string_view chunk)>& on_chunk,
                             const std::stop_token& stop = {});
// Copies a file and syncs the copy. Fails with already_exists if `target_path` exists, and with unavailable if a stop
// is requested. A failure leaves no partial copy behind.
Result<> copy_file(const Path& source_path, const Path& target_path, unsigned mode = 0644,
                   const std::stop_token& stop = {});

// Reads a file sequentially. Reads continue to work if the file is deleted or replaced after open().
class FileReader {
 public:
  static Result<FileReader> open(const Path& path);
  ~FileReader();
  FileReader(FileReader&& other) noexcept : path_(std::move(other.path_)), fd_(std::exchange(other.fd_, -1)) {}
  FileReader& operator=(FileReader&&) = delete;

  Result<std::size_t> read(char* buffer, std::size_t size);  // Returns the number of bytes read, or 0 at EOF.

 private:
  FileReader(Path path, int fd) : path_(std::move(path)), fd_(fd) {}
  Path path_;
  int fd_;
};

// Writes a large new file sequentially, calling flush_dirty_pages() after every MiB.
class FileWriter {
 public:
  // Fails with already_exists if `path` exists.
  static Result<FileWriter> create(const Path& path, unsigned mode = 0644);
  ~FileWriter();  // Deletes the file unless finish() succeeded.
  FileWriter(FileWriter&& other) noexcept : path_(std::move(other.path_)), fd_(std::exchange(other.fd_, -1)) {}
  FileWriter& operator=(FileWriter&&) = delete;

  Result<> write(std::string_view bytes);
  Result<> finish();  // Syncs the file and its directory. Call it once, after the last write().

 private:
  FileWriter(Path path, int fd) : path_(std::move(path)), fd_(fd) {}
  Path path_;
  int fd_;
  std::size_t unflushed_bytes_ = 0;
};

Result<> sync_file(const Path& path);
// Writes the file's dirty pages to disk and waits for them. Call it periodically while writing a large file, because
// one big sync at the end would stall other writers. It does not make the data durable; sync_file() does.
Result<> flush_dirty_pages(const Path& path);
// Renames a file within one file system, replacing `target_path`, and syncs the target's directory.
Result<> move_file(const Path& source_path, const Path& target_path);

// Writes to a path chosen by the user, following symbolic links. A regular file is replaced atomically, as by
// write_file(), and keeps its mode and owner. Where that is impossible (devices, pipes, hard links, ACLs, or an owner
// that cannot be preserved), open() truncates the file and it is written in place.
class OutputFile {
 public:
  // A new file gets `mode` minus the umask.
  static Result<OutputFile> open(const Path& path, unsigned mode = 0666);
  ~OutputFile();  // Without finish(), the old content survives, unless the file is written in place.
  OutputFile(OutputFile&& other) noexcept;
  OutputFile& operator=(OutputFile&&) = delete;

  Result<> write(std::string_view bytes);
  Result<> finish();  // Syncs and commits the content. Call it once, after the last write().

 private:
  OutputFile(Path path, Path temp_path, int fd) : path_(std::move(path)), temp_path_(std::move(temp_path)), fd_(fd) {}
  Path path_;       // The destination, with symbolic links resolved.
  Path temp_path_;  // The file that will replace path_, or empty when writing in place.
  int fd_;
};
Result<> write_output_file(const Path& path, std::string_view content, unsigned mode = 0666);

// Deletes a file, or a directory recursively. Succeeds if `path` does not exist.
Result<> remove_tree(const Path& path);

// Creates all missing directories, and syncs each.
Result<> make_directories(const Path& path, unsigned mode = 0755);
Result<> sync_directory(const Path& path);
Result<std::uint64_t> free_disk_bytes(const Path& path);        // Counts only space available to unprivileged users.
std::uint64_t directory_size_bytes(const Path& path) noexcept;  // Recursive. Returns 0 if `path` is missing.

// Owns a new directory under $TMPDIR, and deletes it recursively on destruction.
class TempDirectory {
 public:
  static Result<TempDirectory> create();
  TempDirectory() : TempDirectory(create().value()) {}  // For tests only: throws on failure.
  ~TempDirectory();
  TempDirectory(TempDirectory&& other) noexcept : path_(std::exchange(other.path_, {})) {}
  TempDirectory& operator=(TempDirectory&&) = delete;
  const Path& path() const { return path_; }

 private:
  explicit TempDirectory(Path path) : path_(std::move(path)) {}
  Path path_;
};

}  // namespace cc
