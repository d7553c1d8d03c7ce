// The result of a change that publishes no config.
#pragma once

#include <vector>

#include "contract/identity/dependent_resource.h"
#include "model/types.h"

namespace cc::service {

struct CommitResult {
  Revision revision = 0;  // of the commit; the latest revision if nothing has changed
  bool created = false;
  bool replayed = false;  // the result of an earlier request with the same idempotency key
  std::vector<contract::DependentResource> dependents{};  // if the change has ended a user, a grant or an access key
};

// The item after a change that has created or changed it.
template <class T>
struct PutResult {
  T item;
  bool created = false, replayed = false;
};

}  // namespace cc::service
