// Turns what has happened to each output (a file, an object, a program) into one report for each config.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/agent/configs.h"

namespace cc::agent {

// In the order of precedence: a config with several outputs has the last of their states.
enum class Progress : unsigned char { applied, applying, refused };

struct ConfigReport {
  std::string key;
  Revision revision = 0;
  Progress state = Progress::applied;
  std::string reason{};
  bool operator==(const ConfigReport&) const = default;
};

struct Outcome {
  Progress state = Progress::applied;
  std::string reason{};  // quotes no content
  // Can quote the configs of the output, and those of `quoted`. It is left out for a config whose readers may not be
  // allowed to read all of these.
  std::string details{};
  std::vector<std::string> quoted{};
  bool keeps_old_content = true;  // false: also the configs that have not changed are not in use
  bool is_late = false;           // without a newer change, it counts for the one that was applied last
};

// `output`: any unique text. `names`: the keys or prefixes of its configs. Not thread-safe.
class Outcomes {
 public:
  // The outcome counts for the configs that have changed since the output was last applied; the others stay applied.
  // Before the first success, it counts for all.
  void set(const std::string& output, const std::vector<std::string>& names, const Configs& configs,
           const Outcome& outcome);
  // Sets `applying`, unless the output has an outcome for these revisions.
  void note_change(const std::string& output, const std::vector<std::string>& names, const Configs& configs);

  std::vector<ConfigReport> reports() const;

 private:
  struct Output {
    std::map<std::string, std::size_t> applied;  // by key: a hash of the config
    std::set<std::string> blamed;                // the keys for which the last outcome has counted
    std::set<std::string> applied_last;          // the keys of the last change that was applied
    std::vector<ConfigReport> reports;
  };
  std::map<std::string, Output> outputs_;
};

}  // namespace cc::agent
