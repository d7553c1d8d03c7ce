#include "model/instance.h"

namespace cc {

void StateCounts::add(InstanceState state) {
  switch (state) {
    case InstanceState::applied:
      ++applied;
      break;
    case InstanceState::refused:
      ++refused;
      break;
    case InstanceState::running:
      ++running;
      break;
    case InstanceState::lost:
      ++lost;
      break;
    case InstanceState::unknown:
      ++unknown;
      break;
  }
}

StateCounts& StateCounts::operator+=(const StateCounts& other) {
  applied += other.applied;
  refused += other.refused;
  running += other.running;
  lost += other.lost;
  unknown += other.unknown;
  return *this;
}

}  // namespace cc
