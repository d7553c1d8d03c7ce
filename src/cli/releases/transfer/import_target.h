// The scope into which configs are imported.
#pragma once

#include "cli/address.h"
#include "cli/session.h"
#include "documents/import/third_party_export.h"

namespace cc::cli {

// Returns a usage error unless the text is an environment, an application or a cluster.
Result<AddressFilter> parse_import_scope(std::string_view text);

// The target asks the server for its mappings when they are needed, so `session` must outlive it.
ImportTarget make_import_target(Session& session, const AddressFilter& scope);

}  // namespace cc::cli
