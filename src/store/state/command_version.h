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

namespace cc::state {

// Release 2.0.0 has version 3. A state restored from a 1.x backup has a lower one until the leader raises it.
inline constexpr std::uint32_t kCommandVersion21 = 4;  // of release 2.1.0
inline constexpr std::uint32_t kLatestCommandVersion = kCommandVersion21;

}  // namespace cc::state
