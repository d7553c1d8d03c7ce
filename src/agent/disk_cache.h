// Keeps the last good configs in a file that only its owner can read, so that a program can start without a server.
// last_good.h decides what is saved. The file is encrypted with the CopyKey; without one, it has no secrets.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <vector>

#include "agent/config_set.h"
#include "base/result.h"
#include "base/system/file.h"

namespace cc::agent {

// A cache entry is specific to a set of selectors and to the instance's name and labels, which select changes.
// The object is an immutable handle; save() and load() block on file I/O.
class DiskCache {
 public:
  DiskCache() = default;  // Creates a disabled cache, which stores nothing.
  // `credential` returns the current access key or token, or an empty string. Only a hash derived from it is stored.
  DiskCache(Path directory, std::span<const std::string> servers, std::function<std::string()> credential,
            std::span<const std::string> selectors);

  // Returns a separate cache for `run --restart`. What is good for a job that a plain `run` starts before it, such as
  // a migration, need not be good for its program.
  DiskCache for_restarts() const;

  Result<> save(const ConfigSet& configs) const;
  // Returns the latest entry whose server list overlaps ours. Failing that, returns the latest entry fetched with the
  // same access key or workload identity, unless such entries span several timelines and so may belong to another
  // cluster. Fails with not_found if no entry qualifies. Encrypts the entries of release 2.0.0 if there is a key.
  Result<ConfigSet> load() const;
  const Path& directory() const { return directory_; }  // Empty if the cache is disabled.
  // Returns the hash of the access key or workload identity, or an empty string for other credentials.
  std::string identity_hash() const;

 private:
  Path file_path() const;
  void replace_clear_text_entries() const;

  Path directory_;
  std::string file_prefix_;               // Shared by all cache files for these selectors and this instance.
  std::vector<std::string> server_urls_;  // Sorted.
  std::function<std::string()> credential_;
};

}  // namespace cc::agent
