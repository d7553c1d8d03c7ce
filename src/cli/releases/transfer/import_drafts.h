// apply --draft: saves the configs of a tree as drafts instead of publishing them.
#pragma once

#include "base/result.h"
#include "cli/releases/transfer/import_options.h"
#include "cli/session.h"

namespace cc::cli {

// Saves and prints only configs whose content differs from the published one. Returns conflict, before anything is
// saved, if another user has a draft of one of them, unless ImportOptions::force is set.
Result<> import_as_drafts(Session& session, const ImportOptions& options, const ConfigTree& tree,
                          const OriginalNamesByPath& source_names);

// Drafts and open changes cannot carry the data key of a content that a Nacos client has encrypted.
Result<> check_no_new_nacos_encryption_keys(Session& session, const ImportOptions& options, const ConfigTree& tree);

}  // namespace cc::cli
