// Runs a verification with the session's connection and the options of the command line.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/releases/migration/source_options.h"
#include "cli/releases/migration/verification_report.h"
#include "cli/session.h"
#include "importers/migration/plan.h"

namespace cc::cli {

// Returns a usage error if the options do not name the server that applications use. Reads nothing.
Result<> validate_verification_flags(const SourceFlags& flags, const std::string& location);
// See verification::Verifier.
Result<VerificationReport> verify_import(Session& session, const SourceFlags& flags,
                                         const importers::ThirdPartySource& source);
Result<VerificationReport> verify_plan(Session& session, const SourceFlags& flags, const importers::MigrationPlan& plan,
                                       const importers::SourceOptions& credentials);

}  // namespace cc::cli
