// A version of the program, in a package or installed on the hosts. A host can have several releases.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "base/async/deadline.h"
#include "base/result.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// The supported suffixes of package files.
inline constexpr std::array<std::string_view, 2> kPackageSuffixes{".deb", ".tar.gz"};

struct ProgramRelease {
  std::string name;                         // The version and a hash of the package: "0.1.0-3f2a91bc04de".
  std::string version;                      // "0.1.0"
  std::string package_depends;              // the Depends field of the Debian package
  std::string architecture;                 // "amd64"; empty if unknown
  Path package_path;                        // A .deb or .tar.gz built by script/package; empty if already on the hosts.
  std::string_view package_suffix() const;  // the suffix of the package, one of kPackageSuffixes
  std::string install_dir() const;
  std::string min_libc_version() const;  // "2.36"; empty if unknown
};

// Returns invalid_argument with advice if the file is not a package of config-center.
Result<ProgramRelease> inspect_package(const Path& package, const Deadline& deadline);
// A release that an earlier run has installed on the hosts.
ProgramRelease make_installed_release(const std::string& name);

Stage make_release_install_stage(const Topology& topology, const ProgramRelease& release);

// Scripts that select the release for the next start of a node, and that restore the previous one after a failure.
std::string release_activation_script(const ProgramRelease& release, const DeploymentRun& run);
std::string release_rollback_script(const DeploymentRun& run);

}  // namespace cc::deploy
