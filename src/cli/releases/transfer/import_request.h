// Sends a tree of configs to the server, which imports it in one revision, or in several if the options allow it.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/releases/transfer/import_options.h"
#include "cli/session.h"
#include "contract/configs/import_export.h"

namespace cc::cli {

using ImportResult = api_client::ParsedResponse<contract::ImportResponse>;

// Returns true if the application of this config has a change in the response that is not published.
bool is_unpublished(const contract::ImportResponse& response, const std::string& address);

// Returns the response to a dry run of the tree, and prints nothing.
Result<ImportResult> preview_import(Session& session, const ImportOptions& options, const std::string& environment,
                                    const std::string& application, ConfigTree tree);

// Imports the tree, prints the applications that are refused, and waits for the changes that take steps. With
// ImportOptions::allow_split, a tree that is too large for one request is sent in several, each with its own revision.
// If `application` is "", the directories of the tree are applications. Returns the response of the server; for several
// requests, their combined responses.
Result<ImportResult> import_tree(Session& session, const ImportOptions& options, const std::string& environment,
                                 const std::string& application, ConfigTree tree);

// Like import_tree(), but creates one revision per application.
Result<ImportResult> import_tree_by_application(Session& session, const ImportOptions& options,
                                                const std::string& environment, ConfigTree tree);

}  // namespace cc::cli
