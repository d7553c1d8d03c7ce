// apply --from nacos: beta releases of a running server become gray releases.
#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "cli/session.h"
#include "client/importers/source.h"
#include "contract/configs/transfer.h"

namespace cc::cli {

// By application/cluster/name.
using Betas = std::map<std::string, importers::Beta>;

// For the configs in the `outcome` of an import: starts or updates the gray release "beta" of those in `betas`, and
// abandons it for the others if an import has started it. For a dry run, only prints that. An error names the config;
// the import can then be repeated.
Result<> import_betas(Session& session, const std::string& environment, const Betas& betas,
                      const contract::Imported& outcome);

}  // namespace cc::cli
