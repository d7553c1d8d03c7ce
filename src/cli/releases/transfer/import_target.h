// The scope into which configs are imported.
#pragma once

#include "cli/address.h"
#include "cli/session.h"
#include "documents/import/third_party_export.h"
#include "importers/target.h"

namespace cc::cli {

// Returns a usage error unless the text is an environment, an application or a cluster.
Result<AddressFilter> parse_import_scope(std::string_view text);

// Connects the importers to the server and the terminal. `session` must outlive the result.
importers::Target connect_importers(Session& session);

// The target asks the server for its mappings when they are needed, so `session` must outlive it.
ImportTarget make_import_target(Session& session, const AddressFilter& scope);

}  // namespace cc::cli
