// Waiting in tests.
#pragma once

#include <chrono>
#include <thread>

namespace cc {

// Waits until `condition` returns true, and does not call it again after that. The limit only ends tests that have
// failed. What the condition reads may change at any time, so it must read each value once.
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
