// Serves the documentation at /docs/ on the port of the API: English there, Chinese at /docs/zh/.
#pragma once

#include <span>

#include "net/http/router.h"
#include "server/api/console/embedded_files.h"

namespace cc::api::console {

// `files` must outlive the router; each file has its own route. Without files, /docs/ reports that this build has no
// documentation.
void add_documentation_routes(http::Router& router, std::span<const EmbeddedFile> files);

}  // namespace cc::api::console
