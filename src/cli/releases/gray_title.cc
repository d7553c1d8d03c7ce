#include "cli/releases/gray_title.h"

#include "cli/i18n.h"
#include "model/rollout.h"

namespace cc::cli {

std::string gray_display_name(const std::string& name) {
  return parse_rollout_revision(name) ? name : tr("gray release {}", name);
}

}  // namespace cc::cli
