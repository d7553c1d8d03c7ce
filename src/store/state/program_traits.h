// What distinguishes the programs that link the state. config-center keeps the defaults. The tests link a second
// program, which acts as the next release and can fail on request: tests/next_release.
#pragma once

#include <cstdint>

#include "store/state/command_version.h"

namespace cc::log {
class Command;
}

namespace cc::state {

// Called before the `number`th write of a command, counted from 1. If it throws, the command fails as if by a bug.
using BeforeWrite = void (*)(const log::Command& command, std::uint64_t number);

struct ProgramTraits {
  // The latest command version that the program can apply.
  std::uint32_t max_command_version = kLatestCommandVersion;
  // Returns the version that a cluster needs before `command` is proposed. If it is null, every version will do.
  std::uint32_t (*required_command_version)(const log::Command& command) = nullptr;
  BeforeWrite before_write = nullptr;
};

// A program may assign to this only before main() begins, because all threads read it without a lock.
constinit inline ProgramTraits program_traits;

}  // namespace cc::state
