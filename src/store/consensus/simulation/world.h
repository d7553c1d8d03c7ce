// The time, random numbers and disk speed shared by a simulated cluster, and each machine's clock. The whole simulation
// is single-threaded.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <random>
#include <string>

#include "base/clock.h"
#include "model/node_id.h"

namespace cc::consensus::simulation {

// Time advances in steps.
inline constexpr std::chrono::milliseconds kStepDuration{10};
inline constexpr std::uint64_t kStepsPerRaftTick = 5, kStepsPerElectionTimeout = 100;

// Thrown when a guarantee does not hold.
struct InvariantViolation {
  std::string message;
};
[[noreturn]] inline void throw_violation(const NodeId& node, const std::string& message) {
  throw InvariantViolation{"node " + node.text() + " " + message};
}

// Durability guarantees that raft-rs needs from the storage. Tests turn them off to show that the simulation notices.
struct DurabilityOptions {
  bool syncs_vote = true;
  bool persists_commit_index = true;
};

class World {
 public:
  World(std::uint64_t seed, DurabilityOptions durability_options) : durability(durability_options), random_(seed) {}

  // Returns a number from 0 to `max`, inclusive.
  std::uint64_t random_up_to(std::uint64_t max) { return random_() % (max + 1); }
  bool random_bool(double probability) { return static_cast<double>(random_() >> 11) * 0x1.0p-53 < probability; }

  const DurabilityOptions durability;
  std::uint64_t current_step = 1'000'000;  // Starts high, because SteadyTime{} means "long ago".
  std::uint64_t max_write_steps = 5;

 private:
  std::mt19937_64 random_;
};

// One machine's clock, with a random offset and drift.
class SimulatedClock final : public Clock {
 public:
  static constexpr std::uint64_t kMaxDriftPercent = 4;

  explicit SimulatedClock(World& world)
      : world_(world),
        offset_steps_(world.random_up_to(1'000'000)),
        rate_percent_(100 - kMaxDriftPercent + world.random_up_to(2 * kMaxDriftPercent)) {}

  SteadyTime now() const override {
    return SteadyTime(SteadyTime::duration(kStepDuration) / 100 *
                      static_cast<std::int64_t>((offset_steps_ + current_step()) * rate_percent_));
  }
  Timestamp wall_time() const override {
    return Timestamp(std::chrono::floor<std::chrono::milliseconds>(now().time_since_epoch()));
  }

  // Simulates blocking the log thread for `steps`. Returns immediately, but puts this machine ahead of the world; it
  // does nothing until the world has caught up.
  void simulate_stall(std::uint64_t steps) { stalled_until_step_ = current_step() + steps; }
  bool is_stalled() const { return world_.current_step < stalled_until_step_; }
  std::uint64_t current_step() const { return std::max(world_.current_step, stalled_until_step_); }

 private:
  const World& world_;
  const std::uint64_t offset_steps_, rate_percent_;
  std::uint64_t stalled_until_step_ = 0;
};

}  // namespace cc::consensus::simulation
