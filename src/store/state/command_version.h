// Versions of the commands: the newest that a node knows, and the one that the group may use. Nodes that would apply a
// command differently must not share a log.
//
// While nodes are upgraded one after the other, the group uses the version of the oldest node. When all nodes know a
// newer one, the leader raises the group's version by a command (log::RaiseVersion). From then on, nodes that do not
// know it are rejected.
//
// There is one version for each tagged release, and none for a commit. The first change of commands after a tag raises
// kNewestVersion; all further changes until the next tag share that number. Builds between two tags need not work
// together.
//
// There are two gates. service::needs_version() refuses a new command before it is proposed. A rolling upgrade works
// from the previous release, so the change that raises kNewestVersion deletes these gates of the version before.
// ApplyContext::has_version() keeps the old behaviour where a command is applied. These gates stay until the next major
// version, because the data folder of any earlier release can have commands in its log.
#pragma once

#include <cstdint>

namespace cc::state {

// Release 1.1.0: deleted configs are forgotten, and the limits of schemas are for each application.
inline constexpr std::uint32_t kVersionOfRetention = 2;
inline constexpr std::uint32_t kVersionOfEnv = 2;  // the same release: the format env
inline constexpr std::uint32_t kNewestVersion = 2;

// Stands for the next release in tests of upgrades: Options::known_version. It changes no command. No release will have
// this number, so each of them refuses the data of such a test.
inline constexpr std::uint32_t kTestVersion = 1'000'000;

}  // namespace cc::state
