// Finds the features that an installation uses, so that its operator reads only their steps before an upgrade.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::state {

struct UsedFeature {
  std::string name;     // its heading under "Upgrade from 2.0.0" in the changelog
  std::string example;  // the name of one object that uses it
};

// Returns the features in the order of the changelog, without those that only the contents of configs show. Migrates
// the file, so it must be a copy.
Result<std::vector<UsedFeature>> read_used_features_from_file(const Path& state_file);

}  // namespace cc::state
