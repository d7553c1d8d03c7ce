// The configs that a program reads: their names, their content, and a copy on disk for a start without a server.
#pragma once

#include <chrono>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "client/agent/server_pool.h"
#include "model/types.h"

namespace cc::agent {

struct Config {
  std::string key;
  Format format = Format::text;
  Revision revision = 0;
  Version version = 0;
  bool secret = false;
  std::string content;
  bool operator==(const Config&) const = default;
};

struct Configs {
  Revision revision = 0;  // contains all changes up to this revision
  std::map<std::string, Config, std::less<>> by_key;
};

// Whether a name is a key prefix, which ends in '/' ("dev/shop/default/"), and not a config key.
bool is_prefix(std::string_view name);
Result<> check_name_of_configs(std::string_view name);

// The configs of `names` in this order; those of a prefix are sorted by key. A config that matches several names is at
// the position of the last one.
std::vector<const Config*> select(const Configs& configs, std::span<const std::string> names);

// Reads all of `names` at revision `at_least` or later, because other servers may be behind. Missing configs are not in
// the result. `known`: the result of an earlier read, or nothing; only differences from it need to be sent.
Result<Configs> read_configs(ServerPool& servers, std::span<const std::string> names, const Configs& known,
                             Revision at_least = 0);
// Waits for a change, for at most a minute. Returns true if `configs` has changed.
Result<bool> await_change(ServerPool& servers, std::span<const std::string> names, Configs& configs);

// The configs of the last successful read, in a file that only its owner can read. There is one file for each
// combination of servers, names, and the name and labels of the instance, which select gray releases.
class LastCopy {
 public:
  LastCopy() = default;  // stores nothing
  LastCopy(const Path& folder, std::span<const std::string> servers, std::span<const std::string> names);

  Result<> save(const Configs& configs) const;
  Result<Configs> load() const;  // not_found if there is no copy
  const Path& file() const { return file_; }

 private:
  Path file_;
};

}  // namespace cc::agent
