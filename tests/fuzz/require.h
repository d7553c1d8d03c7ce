// Checks a condition that must be true for every input.
#pragma once

#include <cstdio>
#include <cstdlib>
#include <string>

namespace cc::fuzz {

inline void require(bool condition, const std::string& description) {
  if (condition) return;
  std::fprintf(stderr, "broken: %s\n", description.c_str());
  std::abort();
}

}  // namespace cc::fuzz
