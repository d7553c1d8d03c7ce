// Chooses the addresses of imported Nacos configs, so that clients find them under their old names.
#pragma once

#include <optional>
#include <string_view>

#include "base/error.h"
#include "documents/import/third_party_export.h"
#include "model/name_mappings.h"
#include "model/types.h"

namespace cc {

struct NacosImportAddress {
  ConfigAddress address;
  // Set if no client of the target environment would read `address`, with the reason and a remedy. Configs with the
  // same problem have equal errors.
  std::optional<Error> error;
};

// The application and the cluster of `target`, if it has them, take precedence over the mappings.
NacosImportAddress resolve_nacos_import_address(const NameMappings& mappings, const ImportTarget& target,
                                                std::string_view group, std::string_view data_id);

}  // namespace cc
