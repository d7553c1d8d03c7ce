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
inline constexpr std::array<std::string_view, 2> kForms{".deb", ".tar.gz"};

struct Release {
  std::string name;               // "0.1.0-3f2a91bc04de": the version, and what the package's bytes are
  std::string version;            // "0.1.0"
  std::string dependencies;       // the Depends field of the Debian package
  std::string architecture;       // "amd64"; empty if unknown
  Path package;                   // a .deb or .tar.gz of script/package; empty: the release is already on the hosts
  std::string_view form() const;  // the suffix of the package, one of kForms
  std::string folder() const;
  std::string least_libc() const;  // "2.36"; empty if unknown
};

// Returns invalid_argument with advice if the file is not a package of config-center.
Result<Release> read_release(const Path& package, const Deadline& until);
// A release that an earlier run has installed on the hosts.
Release release_on_hosts(const std::string& name);

Stage release_stage(const Topology& topology, const Release& release);

// Scripts that select the release for the next start of a node, and that restore the previous one after a failure.
std::string choose_release(const Release& release, const Run& run);
std::string choose_release_before(const Run& run);

}  // namespace cc::deploy
