// Versions of the commands: the newest that a node knows, and the one that the group may use. Nodes that would apply a
// command differently must not share a log.
//
// While nodes are upgraded one after the other, the group uses the version of the oldest node. When all nodes know a
// newer one, the leader raises the group's version by a command (log::RaiseVersion). From then on, nodes that do not
// know it are rejected.
//
// There is one version for each tagged release, and none for a commit. The first change of commands after a tag raises
// kNewestVersion; all further changes until the next tag share that number. Builds between two tags need not work
// together. Until 1.0.0 is tagged, the version stays 1 and commands change freely.
//
// An upgrade works from the previous release. So only the newest version has gates: service::needs_version() before a
// command is proposed, and ApplyContext::has_version() where it is applied. The change that raises kNewestVersion
// deletes the gates of the version before, and makes migrate() refuse the states that would need them.
#pragma once

#include <cstdint>

namespace cc::state {

inline constexpr std::uint32_t kNewestVersion = 1;

// Stands for the next release in tests of upgrades: Options::known_version. It changes no command. No release will have
// this number, so each of them refuses the data of such a test.
inline constexpr std::uint32_t kTestVersion = 1'000'000;

}  // namespace cc::state
