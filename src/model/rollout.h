// A rollout is a gray release with steps that the rule of an environment has made of a change:
// docs/users/gray-releases.md.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace cc {

struct GraySteps;  // model/gray.h

// The steps that an environment requires for each change. The members are those of GraySteps.
struct RequiredRolloutSteps {
  std::uint32_t instance_count = 0;
  std::vector<std::uint32_t> shares{};
  std::chrono::milliseconds interval{0};
  bool operator==(const RequiredRolloutSteps&) const = default;

  static RequiredRolloutSteps from_gray_steps(const GraySteps& steps);
  GraySteps to_gray_steps() const;
};
// Whether a content reaches, at each time after the start, no more instances with `steps` than with `required`, and is
// promoted no earlier.
bool satisfies_required_steps(const RequiredRolloutSteps& steps, const RequiredRolloutSteps& required);
// Steps that are as careful as each of the two: one of them, if it is.
RequiredRolloutSteps merge_required_steps(const RequiredRolloutSteps& first, const RequiredRolloutSteps& second);
// "1,10%,50%,100% every 1m"
std::string to_string(const RequiredRolloutSteps& steps);

// "rollout-42", after the revision that starts it. No other gray release can have such a name.
std::string make_rollout_name(std::uint64_t revision);
// That revision; nullopt if the name is not that of a rollout.
std::optional<std::uint64_t> parse_rollout_revision(std::string_view gray_name);

// What has become of a rollout.
struct RolloutStatus {
  enum class Phase : unsigned char { rolling_out, paused, published, abandoned };
  struct ConfigRelease {
    std::string address;
    std::uint64_t release_number = 0;  // of its release; 0 until it is published
  };

  std::string name{};  // empty after a dry run
  Phase phase = Phase::rolling_out;
  std::vector<ConfigRelease> configs{};
  std::uint64_t revision = 0;  // of its end; until then of its start
  std::string reason{};        // why it waits, is paused, or was abandoned
  std::string ended_by{};      // a user, an access key, or "system"
};
std::string_view to_string(RolloutStatus::Phase phase);

}  // namespace cc
