// Where an import puts configs of Nacos, so that clients find them by the same names.
#pragma once

#include <optional>
#include <string_view>

#include "base/error.h"
#include "documents/import/third_party_export.h"
#include "model/name_mappings.h"
#include "model/types.h"

namespace cc {

struct NacosPlacement {
  ConfigAddress address;
  // Empty if a client of the target environment reads `address`. Otherwise it says why none does, and what to
  // do. It is equal for all configs with the same problem.
  std::optional<Error> error;
};

// The application and the cluster of `target`, if it has them, take precedence over the mappings.
NacosPlacement compute_nacos_placement(const NameMappings& mappings, const ImportTarget& target, std::string_view group,
                                       std::string_view data_id);

}  // namespace cc
