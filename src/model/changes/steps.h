// The steps in which the audience of a change widens by itself. A policy requires them, or a person chooses them.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace cc {

// Each instance falls into one of this many slots. A *share* is a number of slots, so its unit is 0.01 %.
inline constexpr std::uint32_t kSlotCount = 10'000;

// Formats a share as a percentage without the sign: "20", "12.5".
std::string format_percent(std::uint32_t share);
// Fails with invalid_argument unless the percentage is 0.01 to 100, with at most two decimals.
Result<std::uint32_t> percent_to_share(double percent);

// External monitoring that the leader queries during the steps. It has either a Prometheus query or a webhook.
struct Guard {
  // The URLs name only the server. Any result of the query means a problem.
  std::string prometheus_url{}, query{}, webhook_url{};
  std::string encrypted_credentials{};  // The whole URL and the token: server/service/changes/guard.h.
  bool stop_on_failure = false;         // Otherwise a problem pauses the change.
  bool operator==(const Guard&) const = default;
};

struct Steps {
  static constexpr std::chrono::milliseconds kDefaultInterval = std::chrono::minutes(1);
  static constexpr int kDefaultBakeSteps = 10;
  // One instance, 10 %, 50 % and 100 %, and then the change is published.
  static Steps defaults();

  std::uint32_t instance_count = 0;     // The first step is this many instances, chosen by the leader. 0 omits it.
  std::vector<std::uint32_t> shares{};  // All other steps, ascending.
  std::chrono::milliseconds interval{0};
  std::chrono::milliseconds bake_time{0};  // See required_bake_time(). 0 means the default.
  std::vector<Guard> guards{};             // An environment, a team and a person can each add one.
  bool publish = true;                     // Otherwise the change keeps the audience of the last step.
  bool auto_rollback = true;               // Otherwise a failure while baking only raises an alert.
  bool waits_for_restart = false;          // Keys that are only read at a start hold the steps until one has succeeded.
  bool operator==(const Steps&) const = default;

  // Returns the first share above `share`, or 0 if there is none.
  std::uint32_t next_share(std::uint32_t share) const;
  // Returns how long the leader watches a change after publishing it, if a policy requires these steps. Steps that a
  // person has chosen have no default.
  std::chrono::milliseconds required_bake_time() const;
};

// Returns true if `steps` never expose more instances than `required` at any time, and do not end earlier. Ignores
// guards and baking, which a change takes from its policy anyway.
bool satisfies_required_steps(const Steps& steps, const Steps& required);
// Returns steps that satisfy both arguments, with the guards of both and the longer bake time.
Steps merge_required_steps(const Steps& first, const Steps& second);
// Adds the guards of `other` that `steps` lacks.
void add_guards(Steps& steps, const Steps& other);
// Formats the steps as in "1,10%,50%,100% every 1m".
std::string to_string(const Steps& steps);

// The stored form, in JSON. Parsing fails with corrupt data.
std::string serialize(const Steps& steps);
Result<Steps> parse_steps(std::string_view text);

}  // namespace cc
