// apply --verify: compares what applications read from the old server and from this one.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/releases/transfer/import_source.h"
#include "cli/releases/transfer/verification_report.h"
#include "cli/session.h"

namespace cc::cli {

// One environment of a migration. For a running Apollo or Nacos, `source.imported` can be empty.
struct MigrationSource {
  ImportSourceFlags flags;
  ThirdPartySource source;
};

// Returns a usage error if the options do not name the server that applications use. Reads nothing.
Result<> validate_verification_flags(const ImportSourceFlags& flags, const std::string& location);
// Changes no config on either server. Fails if one cannot be reached, or if there is nothing to compare.
Result<VerificationReport> verify_import(Session& session, const ImportSourceFlags& flags,
                                         const ThirdPartySource& source);
// Like verify_import(), but for a whole server. A namespace of Nacos with configs must be one of `sources`, or in
// `skipped_namespaces`.
Result<VerificationReport> verify_migration(Session& session, const std::vector<MigrationSource>& sources,
                                            const std::vector<std::string>& skipped_namespaces = {});

}  // namespace cc::cli
