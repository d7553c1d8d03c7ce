#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "config_center/detail/watcher.h"

namespace config_center::detail {

// Finds the keys that have changed since the start, among those that the program only reads then. It is not
// thread-safe.
class RestartKeys {
 public:
  // The settings must outlive this object.
  explicit RestartKeys(const Settings& settings) : settings_(settings) {}

  // Takes each applied snapshot. Returns the keys to report, and logs those that are new among them.
  std::vector<std::string> update(const RawSnapshot& snapshot);

 private:
  const Settings& settings_;
  std::optional<std::set<std::pair<std::string, std::string>>> first_;  // keys, and their values as JSON
  std::set<std::string> changed_;
};

}  // namespace config_center::detail
