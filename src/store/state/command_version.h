// Versions of the commands: the latest that a node knows, and the one that the group may use. Nodes that would apply a
// command differently must not share a log.
//
// While nodes are upgraded one after the other, the group uses the version of the oldest node. When all nodes know a
// newer one, the leader raises the group's version by a command (log::RaiseVersion). From then on, nodes that do not
// know it are rejected.
//
// There is one version for each tagged release, and none for a commit. The first change of commands after a tag raises
// kLatestCommandVersion; all further changes until the next tag share that number. Builds between two tags need not
// work together.
//
// There are two gates. service::require_command_version() refuses a new command before it is proposed. A rolling
// upgrade works from the previous release, so the change that raises kLatestCommandVersion deletes these gates of the
// version before. ApplyContext::supports_command_version() keeps the old behaviour where a command is applied. These
// gates stay until the next major version, because a log can have commands from any earlier release of the same major
// version.
#pragma once

#include <cstdint>
#include <string_view>

namespace cc::state {

// Release 2.0.0. A state restored from a 1.x backup has a lower version until the leader raises it.
inline constexpr std::uint32_t kLatestCommandVersion = 3;

// Stands for the next release in tests of upgrades. No release will have this number, so each of them refuses the data
// of such a test. Its only new command is to put the environment kTestVersionEnvironment.
inline constexpr std::uint32_t kTestCommandVersion = 1'000'000;
inline constexpr std::string_view kTestVersionEnvironment = "next-release";

// Returns the latest version that this process can apply: kLatestCommandVersion, or kTestCommandVersion if the
// environment variable CC_TEST_NEXT_RELEASE is set.
std::uint32_t max_supported_command_version();

}  // namespace cc::state
