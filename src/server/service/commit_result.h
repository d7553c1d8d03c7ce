// The result of a change that publishes no config.
#pragma once

#include <vector>

#include "contract/identity/dependent_resource.h"
#include "model/types.h"

namespace cc::service {

struct CommitResult {
  Revision revision = 0;  // the revision of the commit, or the latest one if nothing changed
  bool created = false;
  bool replayed = false;  // the result of an earlier request with the same idempotency key
  std::vector<contract::DependentResource> dependents{};  // affected by removing a user, grant or access key
};

// An item as it is after being created or updated.
template <class T>
struct PutResult {
  T item;
  bool created = false, replayed = false;
};

}  // namespace cc::service
