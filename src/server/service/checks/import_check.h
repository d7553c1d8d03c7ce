// Keeps a publish from importing a config that does not exist. A merge skips such an import, so programs would run
// without its keys.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>

#include "server/service/checks/edit_effects.h"
#include "server/service/checks/merge_check.h"

namespace cc::service {

// Returns an objection to the first required import that an edit adds to a merged config, and for which `exists` is
// false in the application and in `shared_application`. Call it after compare_keys(), with all configs of the
// application and the documents of its declaration.
std::optional<MergeObjection> find_missing_import(std::span<const ComparedConfig> configs,
                                                  const std::string& shared_application,
                                                  const std::function<bool(const ConfigAddress&)>& exists);

}  // namespace cc::service
