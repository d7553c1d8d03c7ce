// Secrecy belongs to a config's name within its application and environment, and so to its variants in all clusters.
#pragma once

#include <vector>

#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"
#include "server/service/writes/proposed_edit.h"
#include "store/view/packed_release.h"

namespace cc::service {

// Returns the latest releases and tombstones of the configs that differ from `address` only in their cluster.
std::vector<view::PackedReleasePtr> list_variants(const ServiceContext& services, const ConfigAddress& address);

// For each edit that makes a name secret, appends edits that do the same to its published variants.
void add_edits_for_variants(const ServiceContext& services, std::vector<ProposedEdit>& edits);

// Fails with conflict, and names them, if programs can read the config now but could not if it were secret like
// `variant`.
Result<> check_no_program_loses(const ServiceContext& services, const ConfigAddress& address,
                                const view::PackedRelease& variant);

}  // namespace cc::service
