// Groups the changed keys of several configs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "documents/diff/diff_budget.h"
#include "model/key_summary.h"
#include "model/types.h"

namespace cc {

// To bound time and memory, it only compares contents of up to 256 KiB, within a DiffBudget of 4 MiB. Blocks while
// comparing. Not thread-safe.
class KeyDiffSummarizer {
 public:
  // Adds the change of one config. Pass "" for a content that does not exist. The config is counted as unsummarized if
  // no key has changed or it is too large.
  // requires: both contents pass validate_syntax()
  void add_config(std::string_view address, ConfigFormat old_format, std::string_view before, ConfigFormat new_format,
                  std::string_view after);
  // Counts a config whose contents are secret or unknown.
  void add_omitted_config() { ++unsummarized_count_; }

  KeyDiffSummary summarize(std::size_t max_keys) const;

 private:
  using Change = std::tuple<std::string, std::optional<std::string>, std::optional<std::string>>;  // key, before, after

  struct ChangeStats {
    std::uint32_t config_count = 0;
    std::size_t last_address_index = 0;  // index in addresses_
  };

  std::vector<std::string> addresses_;
  std::map<Change, ChangeStats> stats_by_change_;
  std::uint32_t unsummarized_count_ = 0;
  DiffBudget budget_{4u << 20, 256u << 10};
  std::size_t change_bytes_ = 0;  // of the changes that were found, which aliases can make larger than the contents
};

}  // namespace cc
