// Reads the published configs and tombstones of one committed state in shards, while later commands are applied.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "base/system/file.h"
#include "model/types.h"

namespace cc::state {

class Database;

// Thread-safe. It holds read transactions, so the write-ahead log grows as long as it exists.
class ReleaseReader {
 public:
  static constexpr std::size_t kConfigsPerShard = 256;  // about two milliseconds of reading

  // Opens a reader that can read `connection_count` shards concurrently. Nothing may be committed during this call, or
  // the connections could see different states.
  static Result<std::unique_ptr<ReleaseReader>> open(const Path& file, std::size_t connection_count);
  ~ReleaseReader();

  // Shard i covers the addresses from entry i up to, but excluding, entry i + 1. The first entry is "".
  const std::vector<std::string>& shard_start_addresses() const { return shard_start_addresses_; }
  std::size_t config_count() const { return config_count_; }  // without tombstones

  // `release` is reused between calls, and the visitor may move from its members. `zstd_frame` is the content as
  // compressed by zstd_compress() if it is stored that way, and empty otherwise.
  using ReleaseVisitor = std::function<Result<>(Release& release, std::string_view zstd_frame)>;
  // Calls `visitor` in address order until it returns an error. A config whose rows are inconsistent is visited with
  // Release::load_error; only a local failure, such as a corrupt page, ends the read. Blocks until a connection is
  // free.
  Result<> read_shard(std::size_t shard_index, const ReleaseVisitor& visitor);
  Result<> read_all(const ReleaseVisitor& visitor);

 private:
  explicit ReleaseReader(Path file);

  const Path file_;
  std::vector<std::string> shard_start_addresses_{""};
  std::size_t config_count_ = 0;
  Mutex mutex_;
  CondVar released_;
  std::vector<std::unique_ptr<Database>> idle_connections_ GUARDED_BY(mutex_);
};

}  // namespace cc::state
