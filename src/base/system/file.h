// Reading and writing files. Errors name the path.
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

// Atomic: writes a temporary file, syncs it and renames it. Readers see the old content or the new one. For files
// that users name, use OutputFile.
Result<> write_file(const Path& path, std::string_view content, unsigned mode = 0644);

// Appends to a file, or creates it. Synced. After an error the file has its old length, if the disk permits that.
Result<> append_to_file(const Path& path, std::string_view bytes, unsigned mode);

// For large files: calls `on_chunk` with one piece of the content after the other. unavailable once `stop` is
// requested.
Result<> read_file_in_chunks(const Path& path, const std::function<void(std::string_view chunk)>& on_chunk,
                             const std::stop_token& stop = {});
// Synced; `target_path` must not exist, and does not exist after an error. unavailable once `stop` is requested.
Result<> copy_file(const Path& source_path, const Path& target_path, unsigned mode = 0644,
                   const std::stop_token& stop = {});

// A file opened for reading. It stays readable when it is removed or replaced. Movable.
class FileReader {
 public:
  static Result<FileReader> open(const Path& path);
  ~FileReader();
  FileReader(FileReader&& other) noexcept : path_(std::move(other.path_)), fd_(std::exchange(other.fd_, -1)) {}
  FileReader& operator=(FileReader&&) = delete;

  Result<std::size_t> read(char* buffer, std::size_t size);  // 0 at the end of the file

 private:
  FileReader(Path path, int fd) : path_(std::move(path)), fd_(fd) {}
  Path path_;
  int fd_;
};

// A new file for large content. Written data is flushed to the disk continuously, as by flush_dirty_pages(). Movable.
class FileWriter {
 public:
  static Result<FileWriter> create(const Path& path, unsigned mode = 0644);  // already_exists
  ~FileWriter();  // removes the file unless finish() was called
  FileWriter(FileWriter&& other) noexcept : path_(std::move(other.path_)), fd_(std::exchange(other.fd_, -1)) {}
  FileWriter& operator=(FileWriter&&) = delete;

  Result<> write(std::string_view bytes);
  Result<> finish();  // syncs the file; call it once, at the end

 private:
  FileWriter(Path path, int fd) : path_(std::move(path)), fd_(fd) {}
  Path path_;
  int fd_;
  std::size_t unflushed_bytes_ = 0;  // bytes
};

Result<> sync_file(const Path& path);
// Starts writing the file's data to the disk, and waits for it. Call it after each part of a large file: one sync at
// the end would block other writers for long. It does not make the data durable: see sync_file().
Result<> flush_dirty_pages(const Path& path);
Result<> move_file(const Path& source_path,
                   const Path& target_path);  // within one file system; replaces `target_path`; synced

// An output file that the user has named. A regular file is replaced atomically, as by write_file(), and keeps its mode
// and owner; symbolic links are followed. A device, a pipe, a file of another owner or with several hard links is
// written in place. Movable.
class OutputFile {
 public:
  // A new file gets `mode` minus the umask.
  static Result<OutputFile> open(const Path& path, unsigned mode = 0666);
  ~OutputFile();  // keeps the old content unless finish() was called
  OutputFile(OutputFile&& other) noexcept;
  OutputFile& operator=(OutputFile&&) = delete;

  Result<> write(std::string_view bytes);
  Result<> finish();  // call it once, at the end

 private:
  OutputFile(Path path, Path temp_path, int fd) : path_(std::move(path)), temp_path_(std::move(temp_path)), fd_(fd) {}
  Path path_;       // with links followed
  Path temp_path_;  // the temporary file that will replace it; empty if it is written in place
  int fd_;
};
Result<> write_output_file(const Path& path, std::string_view content, unsigned mode = 0666);

// Deletes a directory with its content, or a file. No error if it does not exist.
Result<> remove_tree(const Path& path);

// Creates all missing directories, and syncs each.
Result<> make_directories(const Path& path, unsigned mode = 0755);
Result<> sync_directory(const Path& path);
Result<std::uint64_t> free_disk_bytes(const Path& path);        // bytes available to an unprivileged process
std::uint64_t directory_size_bytes(const Path& path) noexcept;  // total size of the files in it; 0 if it does not exist

// A new directory under $TMPDIR. The destructor removes it with its content. Movable.
class TempDirectory {
 public:
  static Result<TempDirectory> create();
  TempDirectory() : TempDirectory(create().value()) {}  // throws; for tests
  ~TempDirectory();
  TempDirectory(TempDirectory&& other) noexcept : path_(std::exchange(other.path_, {})) {}
  TempDirectory& operator=(TempDirectory&&) = delete;
  const Path& path() const { return path_; }

 private:
  explicit TempDirectory(Path path) : path_(std::move(path)) {}
  Path path_;
};

}  // namespace cc
