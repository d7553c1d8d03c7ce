// The precondition of a change, from If-Match and If-None-Match.
#pragma once

#include "model/types.h"

namespace cc::service {

// A change fails with conflict if the object's current revision differs.
struct ExpectedRevision {
  ExpectedRevision(Revision value) : revision(value) {}
  static ExpectedRevision any_revision() {
    ExpectedRevision expected(0);
    expected.match_any = true;
    return expected;
  }

  Revision revision;       // 0 means that the object must not exist
  bool match_any = false;  // any revision, but it must exist
};

}  // namespace cc::service
