// Metadata of the configs in an exported directory.
//
// Formats and secrecy, which file names do not show, are stored in the directory. The revisions of the export are
// stored for this user, in $XDG_STATE_HOME/config-center/exports, by the path of the directory, and also apply to its
// subdirectories. So the directory itself contains only configs, and can be managed in Git.
#pragma once

#include "base/result.h"
#include "base/system/file.h"
#include "documents/import/export_manifest.h"

namespace cc::cli {

// Returns an empty manifest if none is stored. Returns invalid_argument if the file in the directory has another
// format.
Result<ExportManifest> read_directory_manifest(const Path& directory);

// Replaces earlier information. Returns unavailable if only the revisions could not be saved.
Result<> write_directory_manifest(const Path& directory, const ExportManifest& manifest);

}  // namespace cc::cli
