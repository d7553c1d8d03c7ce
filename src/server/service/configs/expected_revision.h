// The precondition of a change, from If-Match and If-None-Match.
#pragma once

#include "model/types.h"

namespace cc::service {

// A change is refused with conflict if the current revision is different.
struct Expected {
  Expected(Revision revision_) : revision(revision_) {}
  static Expected anything() {
    Expected expected(0);
    expected.any = true;
    return expected;
  }

  Revision revision;  // 0: it must not exist
  bool any = false;   // any revision, but it must exist
};

}  // namespace cc::service
