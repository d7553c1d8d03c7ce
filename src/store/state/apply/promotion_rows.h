// Records which release of its source a config got by promotion. A promotion counts once its draft is published,
// directly or by a change, and also if the draft was edited before. Queries::list_promotion_bases() reads the records.
#pragma once

#include <string>

#include "model/types.h"

namespace cc::state {

class Database;

// Passes the promotions in the draft with the revision `previous` on to the draft that is saved on top of it.
void continue_promotions(Database& db, const std::string& address, Revision previous, Revision next);

// Records that `release` has the promotions in the draft with the revision `draft`.
void complete_promotions(Database& db, const std::string& address, Revision draft, ReleaseNumber release);

// Records that `release` has the promotions that went into a file with this SHA-256.
void complete_file_promotions(Database& db, const std::string& address, const std::string& sha256,
                              ReleaseNumber release);

// Deletes the unpublished promotions that neither the draft nor a change has, except the latest that went into files.
void delete_abandoned_promotions(Database& db, const std::string& address);

}  // namespace cc::state
