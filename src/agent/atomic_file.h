// Replaces a file atomically.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::agent {

// Mode and owner of a file. Values that are not set stay unchanged. A new file gets `default_mode`, and the owner that
// the system gives it: in a set-group-ID directory, the group of the directory.
struct FilePermissions {
  std::optional<unsigned> mode;
  std::optional<uid_t> uid;
  std::optional<gid_t> gid;
  unsigned default_mode = 0644;
  // Without `mode`, a new file is only for its owner, and an existing one is closed to others. If they could read it,
  // it is closed to its group too, unless `gid` is set.
  bool has_secret = false;
};

// Parses an octal mode: "0640".
Result<unsigned> parse_file_mode(std::string_view text);
// Parses "www-data", "root:www-data" or ":www-data", also with numeric IDs.
Result<> parse_file_owner(std::string_view text, FilePermissions& permissions);

// Stages new content for `path` in a synced file ".NAME.tmp" in the same directory. Programs that load all files with
// some extension from that directory do not see it. Follows symbolic links.
class AtomicFile {
 public:
  static Result<AtomicFile> stage(const Path& path, std::string_view content, const FilePermissions& permissions);
  ~AtomicFile();  // deletes the new file unless commit() was called
  AtomicFile(AtomicFile&& other) noexcept
      : target_path_(std::move(other.target_path_)), temp_path_(std::exchange(other.temp_path_, Path())) {}
  AtomicFile& operator=(AtomicFile&&) = delete;

  Result<> commit();  // Replaces the target. Call at most once.

 private:
  AtomicFile(Path target, Path temp_path) : target_path_(std::move(target)), temp_path_(std::move(temp_path)) {}
  Path target_path_, temp_path_;
};

// A private temporary directory that stands in for the directory of `path`, so that `content` can be checked
// where no program watches. It has `content` under the name of `path`, and links to all other entries, so that relative
// includes work.
class PreviewDirectory {
 public:
  static Result<PreviewDirectory> create(const Path& path, std::string_view content);
  ~PreviewDirectory();
  PreviewDirectory(PreviewDirectory&& other) noexcept : file_(std::exchange(other.file_, Path())) {}
  PreviewDirectory& operator=(PreviewDirectory&&) = delete;

  const Path& file() const { return file_; }

 private:
  explicit PreviewDirectory(Path file) : file_(std::move(file)) {}
  Path file_;
};

// An in-memory copy of a file's content, mode and owner, or a record that the file did not exist.
class FileBackup {
 public:
  static Result<FileBackup> capture(const Path& path);
  Result<> restore() const;  // Restores the file atomically.

  bool has_content() const { return content_.has_value(); }
  void set_content(std::string content) { content_ = std::move(content); }

 private:
  Path target_path_;
  std::optional<std::string> content_;
  FilePermissions permissions_;
};

// Whether `path` already has this content, mode and owner.
bool is_file_up_to_date(const Path& path, std::string_view content, const FilePermissions& permissions);

}  // namespace cc::agent
