#include "base/test_source_path.h"

namespace cc {

std::filesystem::path source_path(std::string_view relative_path) {
  return std::filesystem::path(CC_SOURCE_DIR) / relative_path;
}

}  // namespace cc
