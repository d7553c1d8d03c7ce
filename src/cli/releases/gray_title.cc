#include "cli/releases/gray_title.h"

#include "cli/translated.h"
#include "model/rollout.h"

namespace cc::cli {

std::string gray_title(const std::string& name) {
  return start_of_rollout(name) ? name : translated("gray release {}", name);
}

}  // namespace cc::cli
