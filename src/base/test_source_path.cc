#include "base/test_source_path.h"

namespace cc {

std::filesystem::path source_path(std::string_view relative) {
  return std::filesystem::path(CC_SOURCE_DIR) / relative;
}

}  // namespace cc
