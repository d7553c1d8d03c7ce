// The configs of the last successful read, in a file that only its owner can read: for a start without a server.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "client/agent/configs.h"

namespace cc::agent {

// A copy is for one set of `names`, and for the name and labels of one instance, which select gray releases.
class LastCopy {
 public:
  LastCopy() = default;  // stores nothing
  // `credential`: the access key or token; empty: none.
  LastCopy(Path folder, std::span<const std::string> servers, std::string_view credential,
           std::span<const std::string> names);

  // A separate copy, for configs with which a program has run. Other commands save each content that they read.
  LastCopy of_good_configs() const;

  Result<> save(const Configs& configs) const;
  // The newest copy from a list with one of these servers. Otherwise the newest from any other list, unless that may
  // be of another cluster: it was not read with this access key or by this workload, or there are such copies of
  // several timelines. not_found if there is none.
  Result<Configs> load() const;
  const Path& folder() const { return folder_; }  // empty if it stores nothing

 private:
  Path file() const;

  Path folder_;
  std::string prefix_;                // of the names of all files with these configs
  std::vector<std::string> servers_;  // sorted
  std::string reader_;                // a hash of the access key or the workload; otherwise empty
};

void save_or_warn(const LastCopy& copy, const Configs& configs);

}  // namespace cc::agent
