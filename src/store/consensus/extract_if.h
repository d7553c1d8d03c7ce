// Removes the matching elements from a container, and returns them in order.
#pragma once

#include <utility>
#include <vector>

namespace cc::consensus {

template <class Container, class Predicate>
std::vector<typename Container::value_type> extract_if(Container& container, Predicate predicate) {
  std::vector<typename Container::value_type> extracted;
  auto rest = container.begin();
  for (auto it = container.begin(); it != container.end(); ++it) {
    if (predicate(std::as_const(*it))) {
      extracted.push_back(std::move(*it));
    } else {
      if (rest != it) *rest = std::move(*it);
      ++rest;
    }
  }
  container.erase(rest, container.end());
  return extracted;
}

}  // namespace cc::consensus
