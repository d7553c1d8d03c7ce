// A target that fails in the way that its input names, for the test of replay.cc.
#include <chrono>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <limits>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "cost_limit.h"

namespace {

int overflow_stack(int depth) {
  if (depth == std::numeric_limits<int>::max()) return 0;
  volatile char frame[1024];
  frame[depth % 1024] = static_cast<char>(depth);
  return overflow_stack(depth + 1) + frame[depth % 1024];
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view mode(reinterpret_cast<const char*>(data), size);
  if (mode == "abort") std::abort();
  if (mode == "stack") return overflow_stack(0);
  for (const auto& [name, signal] :
       {std::pair<std::string_view, int>{"segv", SIGSEGV}, {"bus", SIGBUS}, {"ill", SIGILL}, {"fpe", SIGFPE}}) {
    if (mode == name) std::raise(signal);
  }
  if (mode == "spin" || mode == "sleep") {
    const cc::fuzz::CostLimit cost_limit(std::chrono::milliseconds(20));
    const std::clock_t end = std::clock() + CLOCKS_PER_SEC / 2;
    while (mode == "spin" && std::clock() < end) {
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  if (mode == "grow") {
    const cc::fuzz::CostLimit cost_limit(std::chrono::seconds(60), 16);
    std::vector<char> memory(256u << 20);
    volatile char* const pages = memory.data();
    for (std::size_t offset = 0; offset < memory.size(); offset += 4096)
      pages[offset] = 1;
  }
  if (mode == "leap") {  // after the end of the allocated memory: only a sanitizer detects it
    auto* const bytes = static_cast<volatile char*>(std::malloc(8));
    bytes[8] = 0;
    std::free(const_cast<char*>(bytes));
  }
  return 0;
}
