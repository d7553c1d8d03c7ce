// Metadata of the configs in an exported directory.
//
// It is stored in the directory, so a copy has it too, and also applies to its subdirectories. Where Git manages the
// files, revisions in them would be outdated after each run of a pipeline. So they are also stored for this user, in
// $XDG_STATE_HOME/config-center/exports, and only those count for such a directory.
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

// Like write_directory_manifest(), but a subdirectory of an export updates its part of that export's manifest.
Result<> update_directory_manifest(const Path& directory, const ExportManifest& manifest);

}  // namespace cc::cli
