// The configs of the last successful read, in a file that only its owner can read: for a start without a server.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config_set.h"
#include "base/result.h"
#include "base/system/file.h"

namespace cc::agent {

// A copy is for one set of `selectors`, and for the name and labels of one instance, which select gray releases.
class DiskCache {
 public:
  DiskCache() = default;  // stores nothing
  // `credential`: the access key or token; empty: none.
  DiskCache(Path directory, std::span<const std::string> servers, std::string_view credential,
            std::span<const std::string> selectors);

  // A separate copy, for configs with which a program has run. Other commands save each content that they read.
  DiskCache last_good_cache() const;

  Result<> save(const ConfigSet& configs) const;
  // The latest copy from a list with one of these servers. Otherwise the latest from any other list, unless that may
  // be of another cluster: it was not read with this access key or by this workload, or there are such copies of
  // several timelines. not_found if there is none.
  Result<ConfigSet> load() const;
  const Path& directory() const { return directory_; }  // empty if it stores nothing

 private:
  Path file_path() const;

  Path directory_;
  std::string file_prefix_;               // of the names of all files with these configs
  std::vector<std::string> server_urls_;  // sorted
  std::string identity_hash_;             // a hash of the access key or the workload; otherwise empty
};

void save_or_warn(const DiskCache& cache, const ConfigSet& configs);

}  // namespace cc::agent
