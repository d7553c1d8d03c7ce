// What all parts of one simulated cluster share: the time, the random numbers and the speed of disks.
#pragma once

#include <chrono>
#include <cstdint>
#include <random>
#include <string>

#include "base/clock.h"
#include "model/node_id.h"

namespace cc::consensus::simulation {

// Time advances in steps.
inline constexpr std::chrono::milliseconds kStep{2};
inline constexpr std::uint64_t kStepsOfATick = 5, kStepsOfATimeout = 100;  // the election timeout

// Thrown when a guarantee does not hold.
struct Violation {
  std::string text;
};
[[noreturn]] inline void violation(const NodeId& node, const std::string& what) {
  throw Violation{"node " + node.text() + " " + what};
}

// Rules of raft-rs that RaftNode keeps with the help of its storage. A test can let the storage break them.
struct StorageRules {
  bool syncs_vote = true;
  bool keeps_commit_index = true;
};

class World final : public Clock {
 public:
  World(std::uint64_t seed, StorageRules storage_rules) : rules(storage_rules), random_(seed) {}

  Mono now() const override { return Mono(kStep * static_cast<std::int64_t>(step)); }
  Wall wall() const override { return Wall(kStep * static_cast<std::int64_t>(step)); }

  // 0 to `max`, and true with a probability.
  std::uint64_t random(std::uint64_t max) { return random_() % (max + 1); }
  bool chance(double probability) { return static_cast<double>(random_() >> 11) * 0x1.0p-53 < probability; }

  const StorageRules rules;
  std::uint64_t step = 1'000'000;  // Mono{} means "long ago"
  std::uint64_t max_write_steps = 5;

 private:
  std::mt19937_64 random_;
};

}  // namespace cc::consensus::simulation
