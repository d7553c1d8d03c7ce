// Compares the state with the archive.
#pragma once

#include <string>
#include <vector>

#include "store/state/feed/change_feed.h"

namespace cc::archive {

// Describes each mismatch, as in "row 17 (prod/shop/default/a.yaml release 3): sha256 is …, in the archive …". Rows
// that only the archive has are ignored, because nodes delete old data.
std::vector<std::string> find_mismatches(const std::vector<state::FeedRelease>& local,
                                         const std::vector<state::FeedRelease>& archived);
std::vector<std::string> find_mismatches(const std::vector<AuditRecord>& local,
                                         const std::vector<AuditRecord>& archived);

}  // namespace cc::archive
