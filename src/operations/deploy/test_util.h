// For tests: the installation of examples/topologies/full.yaml as a value, and the golden files of its hosts.
#pragma once

#include <string>
#include <string_view>

#include "base/system/file.h"
#include "operations/deploy/files/rendered_files.h"

namespace cc::deploy {

Topology make_full_topology();
Secrets make_test_secrets();

// The file with this path. The test fails if there is none.
RenderedFile get_file(const RenderedFiles& files, std::string_view path);
bool has_file(const RenderedFiles& files, std::string_view path);

// Replaces kDeployStateDir in a step's script with `directory`, so that a test can run it.
std::string replace_state_dir(std::string script, const Path& directory);

// Compares text with a file in tests/artifacts/golden. With WRITE_GOLDEN_FILES=1 in the environment, writes the file
// instead.
void expect_golden(std::string_view name, const std::string& content);
// Compares the files of a component on a host with <host>/<path>, and their modes, owners and validators with
// <host>/<component>.files.
void expect_golden(std::string_view component, const Host& host, const RenderedFiles& files);

}  // namespace cc::deploy
