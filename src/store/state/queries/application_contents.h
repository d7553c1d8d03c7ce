// Tells what kinds of restricted content applications hold, or have held within the retained history.
#pragma once

#include <string>

#include "model/scopes.h"

namespace cc::state {

class Database;

// Describes one application in one environment. A flag is also set if the history was too long to search.
struct ApplicationContents {
  std::string environment, application;
  bool has_secrets = false;               // a release or a started edit is secret, or has encrypted values
  bool has_unpublished_contents = false;  // a change is in progress, or was stopped
  bool operator==(const ApplicationContents&) const = default;
};

// Returns the applications in `scopes` that have a config, a tombstone or an overlay. Each costs a seek or two.
ScopeSet find_applications_with_configs(Database& db, const ScopeSet& scopes);

}  // namespace cc::state
