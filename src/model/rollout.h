// A rollout is a gray release that starts automatically because the environment requires changes to go out in steps.
// See docs/users/gray-releases.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cc {

struct GraySteps;  // model/gray.h

// The steps that an environment requires for every change. See GraySteps for the meaning of the fields.
struct RequiredRolloutSteps {
  std::uint32_t instance_count = 0;
  std::vector<std::uint32_t> shares{};
  std::chrono::milliseconds interval{0};
  bool operator==(const RequiredRolloutSteps&) const = default;

  static RequiredRolloutSteps from_gray_steps(const GraySteps& steps);
  GraySteps to_gray_steps() const;
};
// Returns true if `steps` is at least as cautious as `required`: it never exposes more instances at any point in time,
// and it does not promote earlier.
bool satisfies_required_steps(const RequiredRolloutSteps& steps, const RequiredRolloutSteps& required);
// Returns steps that satisfy both arguments, preferring one of the two if it satisfies the other.
RequiredRolloutSteps merge_required_steps(const RequiredRolloutSteps& first, const RequiredRolloutSteps& second);
// Formats the steps as in "1,10%,50%,100% every 1m".
std::string to_string(const RequiredRolloutSteps& steps);

// Returns the name of the rollout that starts at `revision`, such as "rollout-42". These names are reserved.
std::string make_rollout_name(std::uint64_t revision);
// Inverts make_rollout_name(). Returns nullopt for the name of any other gray release.
std::optional<std::uint64_t> parse_rollout_revision(std::string_view gray_name);

struct RolloutStatus {
  enum class Phase : unsigned char { rolling_out, paused, published, abandoned };
  struct ConfigRelease {
    std::string address;
    std::uint64_t release_number = 0;  // 0 until the config is published.
  };

  std::string name{};  // Empty after a dry run.
  Phase phase = Phase::rolling_out;
  std::vector<ConfigRelease> configs{};
  std::uint64_t revision = 0;  // The revision at which it ended or, while in progress, started.
  std::string reason{};        // Why it is waiting, paused or abandoned.
  std::string ended_by{};      // A user, an access key, or "system".
};
std::string_view to_string(RolloutStatus::Phase phase);

}  // namespace cc
