// `migrate import`: imports one environment of another product, without its users.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/releases/migration/source_options.h"
#include "cli/releases/transfer/import_options.h"
#include "cli/session.h"

namespace cc::cli {

// `name` is that of the migration, or empty for the default. With `verifies`, a verification follows.
Result<> import_environment(Session& session, const SourceFlags& flags, ImportOptions options, const std::string& name,
                            bool verifies);

}  // namespace cc::cli
