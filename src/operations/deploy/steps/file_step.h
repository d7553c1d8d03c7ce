// The step that writes a rendered file to its host. The program's validator checks the file first, manual changes are
// detected, and the previous file is kept.
#pragma once

#include "operations/deploy/files/rendered_files.h"
#include "operations/deploy/files/secrets.h"
#include "operations/deploy/steps/step.h"

namespace cc::deploy {

// Secrets are masked in the output of the check. With `overwrite_manual_changes`, the file is replaced even if it was
// edited by hand.
Step make_file_step(const std::string& host, const RenderedFile& file, const Secrets& secrets, const DeploymentRun& run,
                    bool overwrite_manual_changes);

// A script for sed that masks the secrets in a diff, including old secrets that are not known any more.
std::string secret_masking_script(const RenderedFile& file, const Secrets& secrets);

}  // namespace cc::deploy
