// Turns config-center into the program with which the tests upgrade clusters and make commands fail.
#include "store/state/next_release_fixture.h"
#include "store/state/program_traits.h"

namespace cc::state {
namespace {

// The only new command of the next release is a put of this environment.
std::uint32_t gate_next_release(const log::Command& command) {
  return command.put_environment().name() == "next-release" ? kUpgradeTestCommandVersion : 0;
}

[[gnu::constructor]] void act_as_next_release() {
  program_traits = {.max_command_version = kUpgradeTestCommandVersion,
                    .required_command_version = gate_next_release,
                    .before_write = fail_requested_write};
}

}  // namespace
}  // namespace cc::state
