#include "store/state/command_version.h"

#include <cstdlib>

namespace cc::state {

std::uint32_t max_supported_command_version() {
  static const std::uint32_t version =
      std::getenv("CC_TEST_NEXT_RELEASE") != nullptr ? kUpgradeTestCommandVersion : kLatestCommandVersion;
  return version;
}

}  // namespace cc::state
