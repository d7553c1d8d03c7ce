// Command versions keep nodes that would apply a command differently from sharing a log.
//
// During a rolling upgrade the cluster uses the version of its oldest node. Once all nodes support a newer one, the
// leader raises the cluster's version with log::RaiseVersion. From then on, nodes that do not support it are rejected.
//
// Versions belong to tagged releases, not to commits. The first change to commands after a tag raises
// kLatestCommandVersion, and later changes share that number until the next tag. Builds between two tags need not be
// compatible.
//
// Any change to a command's result needs a new version. That includes the fix for a command that fails with
// errors::CommandFailed: a node that applied an old entry successfully would diverge from those on which it has failed.
//
// There are two kinds of gates:
// * service::require_command_version() rejects a new command before it is proposed. Rolling upgrades start from the
//   previous release, so the change that raises kLatestCommandVersion deletes the previous version's gates.
// * ApplyContext::supports_command_version() preserves the old behavior when a command is applied. These gates stay
//   until the next major version, because a log can hold commands from any earlier release of the same major version.
#pragma once

#include <cstdint>
#include <string_view>

namespace cc::state {

// The version of release 2.0.0. A state restored from a 1.x backup has a lower one until the leader raises it.
inline constexpr std::uint32_t kLatestCommandVersion = 3;

// Simulates the next release in upgrade tests. No real release will reach this number, so all of them reject the data
// of such a test. Its only new command is a put of the environment kUpgradeTestEnvironmentName.
inline constexpr std::uint32_t kUpgradeTestCommandVersion = 1'000'000;
inline constexpr std::string_view kUpgradeTestEnvironmentName = "next-release";

// Returns the latest version that this process can apply: kLatestCommandVersion, or kUpgradeTestCommandVersion if the
// environment variable CC_TEST_NEXT_RELEASE is set.
std::uint32_t max_supported_command_version();

}  // namespace cc::state
