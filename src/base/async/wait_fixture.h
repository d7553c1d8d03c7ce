#pragma once

#include <chrono>
#include <thread>

namespace cc {

// Test helper that polls `condition` until it first returns true. Returns false after 150 seconds, which only a failing
// test should reach. Other threads may change what `condition` reads, so it must read each value only once.
template <class Condition>
bool eventually(Condition condition) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(150);
  while (!condition()) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    std::this_thread::sleep_for(std::chrono::microseconds(500));
  }
  return true;
}

}  // namespace cc
