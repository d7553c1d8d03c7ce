// Writes the rendered files of hosts to a local folder.
#pragma once

#include <string>

#include "cli/session.h"
#include "operations/deploy/files/rendered_files.h"

namespace cc::cli {

using FilesOfHost = deploy::RenderedFiles (*)(const deploy::Topology&, const deploy::Secrets&, const deploy::Host&);

// Writes the files of each host to FOLDER/HOST/PATH, readable only by this user, because they may contain secrets.
// Creates missing secrets. Prints the names of the files.
Result<> write_rendered(Session& session, const std::string& folder, const std::string& topology, FilesOfHost files);

}  // namespace cc::cli
