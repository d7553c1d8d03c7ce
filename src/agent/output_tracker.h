// Turns what has happened to each output (a file, an object, a program) into one report for each config.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "agent/config_set.h"

namespace cc::agent {

// In the order of precedence: a config with several outputs has the last of their states.
enum class ApplyState : unsigned char { applied, applying, refused };

struct ConfigReport {
  std::string address;
  Revision revision = 0;
  ApplyState state = ApplyState::applied;
  std::string reason{};
  bool operator==(const ConfigReport&) const = default;
};

struct OutputStatus {
  ApplyState state = ApplyState::applied;
  std::string reason{};  // quotes no content
  // Can quote the configs of the output, and those of `referenced_configs`. It is left out for a config whose readers
  // may not be allowed to read all of these.
  std::string details{};
  std::vector<std::string> referenced_configs{};
  bool keeps_old_content = true;        // false: also the configs that have not changed are not in use
  bool applies_to_last_change = false;  // without a newer change, it counts for the one that was applied last
};

// `output`: any unique text. `selectors`: the keys or prefixes of its configs. Not thread-safe.
class OutputTracker {
 public:
  // The outcome counts for the configs that have changed since the output was last applied; the others stay applied.
  // Before the first success, it counts for all.
  void set_status(const std::string& output, const std::vector<std::string>& selectors, const ConfigSet& configs,
                  const OutputStatus& status);
  // Sets `applying`, unless the output has an outcome for these revisions.
  void mark_applying(const std::string& output, const std::vector<std::string>& selectors, const ConfigSet& configs);

  std::vector<ConfigReport> reports() const;

 private:
  struct OutputState {
    std::map<std::string, std::size_t> applied_hashes;  // by key: a hash of the config
    std::set<std::string> affected_addresses;           // the keys for which the last outcome has counted
    std::set<std::string> last_applied_addresses;       // the keys of the last change that was applied
    std::vector<ConfigReport> reports;
  };
  std::map<std::string, OutputState> outputs_;
};

}  // namespace cc::agent
