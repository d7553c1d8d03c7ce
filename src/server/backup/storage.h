// The interface to where backups are stored: a directory, or a prefix in an object store's bucket. Functions that read
// or write a backup take a StorageFileRef, which can also refer to a local file (local_storage.h).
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

using ProgressCallback = std::function<void(std::uint64_t done_bytes, std::uint64_t total_bytes)>;

struct FileInfo {
  std::string name;  // without a slash
  std::uint64_t size_bytes = 0;
};

// A flat set of named files, in which an incomplete file is never visible. Failed requests are retried with backoff,
// and interrupted downloads resume. Calls block. Not thread-safe.
class Storage {
 public:
  virtual ~Storage() = default;

  // Returns the file's location for messages, such as "/backups/one.ccbackup" or "s3://bucket/prefix/one.ccbackup".
  virtual std::string location(const std::string& name) const = 0;

  virtual Result<std::vector<FileInfo>> list_files() = 0;
  // Reads up to `max_bytes` starting at `offset`. The result is short at the end of the file, and empty beyond it.
  // Fails with not_found if there is no such file.
  virtual Result<std::string> read_range(const std::string& name, std::uint64_t offset, std::size_t max_bytes) = 0;
  // Stores `source_file` as `name`, replacing any existing file. May move `source_file` instead of copying it.
  virtual Result<> put_file(const std::string& name, const Path& source_file, const ProgressCallback& on_progress) = 0;
  virtual Result<> put_text(const std::string& name, const std::string& text) = 0;
  virtual Result<> remove(const std::string& name) = 0;  // no error if it does not exist
  // Deletes the remains of uploads that were interrupted long ago, as far as the credentials allow it.
  virtual Result<> remove_stale_uploads() = 0;
};

struct StorageFileRef {
  std::shared_ptr<Storage> storage;
  std::string name;
  std::string location() const { return storage->location(name); }
};

// The backup.storage settings.
struct StorageOptions {
  std::string type = "local";                  // or s3, azure, gcs
  std::string path;                            // a directory; or a bucket, with /prefix or without
  std::string endpoint;                        // http://… or https://…; empty for the provider's default
  std::string region;                          // for S3
  std::string addressing_style = "automatic";  // for S3: path, virtual, or automatic (virtual if Amazon allows it)
  std::string credentials;                     // docs/operators/backup.md; see also find_cloud_identity()
  std::string ca_file;                         // PEM; empty for the system's CA certificates
  std::chrono::milliseconds timeout{30'000};   // for a response without progress
  int max_attempts = 8;                        // of one request
};
// Creates the storage without connecting. Fails with invalid_argument if an option is missing or invalid. Once `stop`
// is requested, transfers fail with unavailable. `clock` must outlive the storage.
Result<std::shared_ptr<Storage>> open_storage(const StorageOptions& options, const Clock& clock,
                                              const std::stop_token& stop = {});

}  // namespace cc::backup
