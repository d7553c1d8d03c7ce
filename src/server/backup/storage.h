// A storage for backups: a directory, or part of a bucket of an object store. It contains files by name; an incomplete
// file is never visible.
//
// All functions that read or write a backup use a File; a local file is one, too (local_storage.h). Failed requests
// are retried with growing pauses; a broken download continues where it stopped. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"

namespace cc::backup {

// Called with the number of bytes that are done, and the total number.
using ProgressCallback = std::function<void(std::uint64_t done_bytes, std::uint64_t total_bytes)>;

struct FileInfo {
  std::string name;  // without a slash
  std::uint64_t size_bytes = 0;
};

class Storage {
 public:
  virtual ~Storage() = default;

  // For messages: "/backups/one.ccbackup", "s3://bucket/prefix/one.ccbackup".
  virtual std::string location(const std::string& name) const = 0;

  virtual Result<std::vector<FileInfo>> list_files() = 0;
  // Reads up to `max_bytes` bytes from `offset`: fewer at the end of the file, none after it. not_found if there is no
  // such file.
  virtual Result<std::string> read_range(const std::string& name, std::uint64_t offset, std::size_t max_bytes) = 0;
  // Replaces a file of that name. Takes over `source_file`, which may be moved.
  virtual Result<> put_file(const std::string& name, const Path& source_file, const ProgressCallback& on_progress) = 0;
  virtual Result<> put_text(const std::string& name, const std::string& text) = 0;
  virtual Result<> remove(const std::string& name) = 0;  // no error if it does not exist
  // Deletes the remains of uploads that were interrupted long ago.
  virtual Result<> remove_stale_uploads() = 0;
};

struct FileRef {
  std::shared_ptr<Storage> storage;
  std::string name;
  std::string location() const { return storage->location(name); }
};

// The settings backup.storage.
struct StorageOptions {
  std::string type = "local";                  // or s3, azure, gcs
  std::string path;                            // a directory; or a bucket, with /prefix or without
  std::string endpoint;                        // http://… or https://…; empty for the provider's default
  std::string region;                          // for S3
  std::string addressing_style = "automatic";  // for S3: path, virtual, or automatic (path if there is an endpoint)
  std::string credentials;                     // docs/operators/backup.md; empty: the identity of the pod
  std::string ca_file;                         // PEM; empty for the system's CA certificates
  std::chrono::milliseconds timeout{30'000};   // for a response without progress
};
// Does not connect yet. invalid_argument if an option is missing or invalid. Reading and writing of backups ends early,
// with `unavailable`, once `stop` is requested. The clock must outlive the storage.
Result<std::shared_ptr<Storage>> open_storage(const StorageOptions& options, const Clock& clock,
                                              const std::stop_token& stop = {});

}  // namespace cc::backup
