// The message that refuses data of the versions before the first release.
#pragma once

#include <string>
#include <string_view>

#include <fmt/format.h>

namespace cc {

// `what` names the data. `target` says where to import, such as "a node with an empty data_dir".
inline std::string unreleased_format(std::string_view what, std::string_view target) {
  return fmt::format(
      "{} was written by a version before the first release (0.1 or 0.2), and this version cannot read it. Save the "
      "configs with `config-center export` of that version, then load them with `config-center import` into {}",
      what, target);
}

}  // namespace cc
