// The web console, at /console/ on the port of the API: hashed files below /console/assets/, and index.html at every
// other path, whose script shows the page for that path. GET / redirects there.
#pragma once

#include <span>

#include "net/http/router.h"
#include "server/api/console/embedded_files.h"

namespace cc::api::console {

// `files` must outlive the router. Without an index.html in them, the paths report that this build has no console.
void add_routes(http::Router& router, std::span<const EmbeddedFile> files);

}  // namespace cc::api::console
