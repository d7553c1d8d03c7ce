// Combines the status of each output (a file, a Kubernetes object or a program) into one report per config.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "agent/config_set.h"

namespace cc::agent {

// In ascending precedence: a config with several outputs reports the highest of their states. Content is `delivered`
// if it was passed on to a program that has not confirmed it.
enum class ApplyState : unsigned char { applied, delivered, applying, refused };
constexpr bool is_success(ApplyState state) {
  return state == ApplyState::applied || state == ApplyState::delivered;
}

struct ConfigApplyReport {
  std::string address;
  Revision revision = 0;
  ApplyState state = ApplyState::applied;
  std::string reason{};
  bool operator==(const ConfigApplyReport&) const = default;
};

struct ApplyStatus {
  ApplyState state = ApplyState::applied;
  std::string reason{};
  // Appended to the reason, without secrets. Unlike the reason, it may quote configs.
  std::string details{};
  bool keeps_old_content = true;  // If false, even the unchanged configs are not in use.
  // If nothing has changed since, attribute the status to the last applied change.
  bool is_caused_by_last_change = false;
};

// An output is identified by any unique string, and `selectors` lists the addresses or prefixes of its configs. Not
// thread-safe.
class ApplyStatusTracker {
 public:
  // Attributes `status` to the configs that changed since the output was last applied or delivered; the others
  // keep that state. Until the first success, it is attributed to all of them.
  void set_status(const std::string& destination_id, const std::vector<std::string>& selectors,
                  const ConfigSet& configs, const ApplyStatus& status);
  // Sets the state to `applying`, unless the output already has a status for these revisions.
  void mark_applying(const std::string& destination_id, const std::vector<std::string>& selectors,
                     const ConfigSet& configs);

  // Also removes the secrets of `configs` from later reports. Outputs may still have them from an earlier process.
  void remember_secrets(const ConfigSet& configs);

  // Returns one report per config, sorted by address.
  std::vector<ConfigApplyReport> reports() const;

 private:
  struct OutputState {
    std::map<std::string, std::size_t> applied_hashes;  // Hash of each config as last applied, by address.
    std::set<std::string> affected_addresses;           // The configs that the last status was attributed to.
    std::set<std::string> last_applied_addresses;       // The configs in the last applied change.
    ApplyState last_success = ApplyState::delivered;
    std::vector<ConfigApplyReport> reports;
    // The configs with secrets since the last success, and before it: a program can still go back to those.
    std::vector<FetchedConfig> secret_configs, earlier_secret_configs;
  };
  std::string redact_secrets(std::string_view text) const;

  std::vector<FetchedConfig> remembered_configs_;
  std::map<std::string, OutputState> outputs_;
};

}  // namespace cc::agent
