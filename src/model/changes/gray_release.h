// Which changes in progress follow what is published.
#pragma once

#include <string_view>

#include "model/changes/change.h"

namespace cc {

// The name of the gray release that Nacos' API knows as the beta release of a config.
inline constexpr std::string_view kNacosBetaName = "beta";

// The title of a gray release that a migration has brought from another product, and keeps in step with it.
inline constexpr std::string_view kImportedGrayTitle = "imported gray release";

// Returns true if the instances of a change in progress do not get later releases of the config. Nacos defines a beta
// release so: it is a whole content, without a base.
inline bool keeps_own_content(const Change& change, const Edit& edit) {
  return edit.overwrites && change.name == kNacosBetaName;
}

}  // namespace cc
