// Compares the state with the archive.
#pragma once

#include <string>
#include <vector>

#include "store/state/feed/change_feed.h"

namespace cc::archive {

// Each difference as text: "row 17 (prod/shop/default/a.yaml release 3): sha256 is …, in the archive …". Data that
// only the archive has is no difference, because nodes delete old data.
std::vector<std::string> find_mismatches(const std::vector<state::FeedRelease>& local,
                                         const std::vector<state::FeedRelease>& archived);
std::vector<std::string> find_mismatches(const std::vector<AuditRecord>& local,
                                         const std::vector<AuditRecord>& archived);

}  // namespace cc::archive
