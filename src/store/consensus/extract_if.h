// Removes the matching elements from a container, and returns them in order.
#pragma once

#include <utility>
#include <vector>

namespace cc::consensus {

template <class Container, class Matches>
std::vector<typename Container::value_type> extract_if(Container& all, Matches matches) {
  std::vector<typename Container::value_type> taken;
  auto rest = all.begin();
  for (auto each = all.begin(); each != all.end(); ++each) {
    if (matches(std::as_const(*each))) {
      taken.push_back(std::move(*each));
    } else {
      if (rest != each) *rest = std::move(*each);
      ++rest;
    }
  }
  all.erase(rest, all.end());
  return taken;
}

}  // namespace cc::consensus
