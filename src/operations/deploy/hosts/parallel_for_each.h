// Runs a function for each host in parallel.
#pragma once

#include <cstddef>
#include <semaphore>
#include <thread>
#include <vector>

namespace cc::deploy {

// Calls `function(item)` for each item on its own thread, with at most `concurrency` calls running at a time. Blocks
// until all have returned.
template <class Item, class Function>
void parallel_for_each(const std::vector<Item>& items, std::size_t concurrency, const Function& function) {
  std::counting_semaphore<> slots(static_cast<std::ptrdiff_t>(concurrency));
  std::vector<std::jthread> threads;
  threads.reserve(items.size());
  for (const Item& item : items) {
    threads.emplace_back([&] {
      slots.acquire();
      function(item);
      slots.release();
    });
  }
}

}  // namespace cc::deploy
