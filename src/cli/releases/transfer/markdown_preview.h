// The preview of `apply` as a comment for a pull request. More people can read that than the configs, so it has no
// secrets and no values that look like passwords. All text from files and users is in code spans, and it has at most
// about 30,000 bytes.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/releases/transfer/config_tree.h"
#include "cli/session.h"
#include "contract/configs/import_export.h"

namespace cc::cli {

// `preview` is the response to a dry run of `tree`, whose names are relative to `scope`. Reads the published configs
// and the instances of the applications that it shows.
Result<std::string> format_markdown_preview(Session& session, const std::string& scope, const ConfigTree& tree,
                                            const contract::ImportResponse& preview);

// Says why the files in `source` have no preview.
std::string format_markdown_failure(const std::string& source, const Error& error);

}  // namespace cc::cli
